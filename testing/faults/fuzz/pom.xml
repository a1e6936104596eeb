<?xml version="1.0" encoding="UTF-8"?>
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 http://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>

  <parent>
    <groupId>io.dengine</groupId>
    <artifactId>dengine-parent</artifactId>
    <version>0.9.0-SNAPSHOT</version>
    <relativePath>../../../pom.xml</relativePath>
  </parent>

  <artifactId>dengine-fuzz</artifactId>
  <name>dengine-fuzz</name>
  <description>Fuzz targets for every format that crosses a trust boundary. Not published.</description>

  <properties>
    <!-- Targets take bytes apart on purpose: only what Error Prone calls an error counts here. -->
    <errorprone.options>-XepExcludedPaths:.*/generated-[a-z-]*sources/.* -XepDisableAllWarnings</errorprone.options>
    <module.name>dengine.fuzz</module.name>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-server</artifactId>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-storage</artifactId>
    </dependency>
    <!-- Has the parsers of transactions, exports and etcd's snapshots. The JDK's logging stays. -->
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-cli</artifactId>
      <scope>test</scope>
      <exclusions>
        <exclusion>
          <groupId>ch.qos.logback</groupId>
          <artifactId>logback-classic</artifactId>
        </exclusion>
        <exclusion>
          <groupId>org.slf4j</groupId>
          <artifactId>slf4j-jdk-platform-logging</artifactId>
        </exclusion>
      </exclusions>
    </dependency>
    <!-- Has the simulated disk. -->
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-testkit</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>com.code-intelligence</groupId>
      <artifactId>jazzer</artifactId>
      <version>${jazzer.version}</version>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <!-- What testing/faults/fuzz/run puts on the class path. -->
          <execution>
            <id>test-class-path</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>test</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
