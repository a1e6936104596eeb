<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.dengine</groupId>
    <artifactId>dengine-parent</artifactId>
    <version>0.9.0-SNAPSHOT</version>
    <relativePath>../../pom.xml</relativePath>
  </parent>

  <artifactId>dengine</artifactId>
  <name>dengine</name>
  <description>The artifact an application adds: a node in its own JVM.</description>

  <properties>
    <maven.compiler.release>21</maven.compiler.release>
    <test.on.java21.phase>test</test.on.java21.phase>
    <test.forks>2</test.forks>
    <module.name>dengine.embedded</module.name>
    <compile.against.oldest.phase>process-resources</compile.against.oldest.phase>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-api</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-json</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-raft</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-engine</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-storage</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-kv</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-services</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-grpc</artifactId>
    </dependency>
    <dependency>
      <groupId>com.google.code.gson</groupId>
      <artifactId>gson</artifactId>
    </dependency>
    <dependency>
      <groupId>org.tomlj</groupId>
      <artifactId>tomlj</artifactId>
    </dependency>
    <!-- Applications with a module-info cannot be compiled without it, because those of engine and kv name it. -->
    <dependency>
      <groupId>org.jspecify</groupId>
      <artifactId>jspecify</artifactId>
      <scope>compile</scope>
    </dependency>
    <!-- For EngineMetrics alone; applications that use it bring their own. -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-core</artifactId>
      <optional>true</optional>
    </dependency>
    <!-- For /metrics alone. -->
    <dependency>
      <groupId>io.micrometer</groupId>
      <artifactId>micrometer-registry-prometheus</artifactId>
      <optional>true</optional>
    </dependency>
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-client</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-fixtures</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.opentelemetry</groupId>
      <artifactId>opentelemetry-api</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>
</project>
