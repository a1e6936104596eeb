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

  <artifactId>dengine-stress</artifactId>
  <name>dengine-stress</name>
  <description>Races on real hardware, judged by jcstress, and scenarios for Fray. Not published.</description>

  <properties>
    <module.name>dengine.stress</module.name>
    <maven.deploy.skip>true</maven.deploy.skip>
    <maven.javadoc.skip>true</maven.javadoc.skip>
    <!-- Its annotation processor writes Java as it was long ago. -->
    <java.lint>none</java.lint>
    <java.doclint>none</java.doclint>
  </properties>

  <dependencies>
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
      <groupId>io.dengine</groupId>
      <artifactId>dengine-fixtures</artifactId>
    </dependency>
    <dependency>
      <groupId>org.openjdk.jcstress</groupId>
      <artifactId>jcstress-core</artifactId>
      <version>0.16</version>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-compiler-plugin</artifactId>
        <configuration>
          <proc>full</proc>
          <annotationProcessorPaths combine.children="append">
            <path>
              <groupId>org.openjdk.jcstress</groupId>
              <artifactId>jcstress-core</artifactId>
              <version>0.16</version>
            </path>
          </annotationProcessorPaths>
        </configuration>
      </plugin>
      <plugin>
        <groupId>org.apache.maven.plugins</groupId>
        <artifactId>maven-dependency-plugin</artifactId>
        <executions>
          <!-- What testing/faults/stress/run puts on the class path beside this module's own classes. -->
          <execution>
            <id>runtime-class-path</id>
            <phase>package</phase>
            <goals>
              <goal>copy-dependencies</goal>
            </goals>
            <configuration>
              <includeScope>runtime</includeScope>
              <outputDirectory>${project.build.directory}/lib</outputDirectory>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
</project>
