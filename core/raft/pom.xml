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

  <artifactId>dengine-raft</artifactId>
  <name>dengine-raft</name>
  <description>The Raft algorithm as a deterministic state machine: events in, effects out. Needs java.base, nothing else.</description>

  <properties>
    <maven.compiler.release>21</maven.compiler.release>
    <test.on.java21.phase>test</test.on.java21.phase>
    <test.tuning>${test.tuning.computing}</test.tuning>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-fixtures</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <profiles>
    <!-- JAVA_HOME=<jdk-25> mvn -Pfull -Dmutation=raft -pl core/raft -am process-test-classes -->
    <profile>
      <id>mutation</id>
      <activation>
        <property>
          <name>mutation</name>
          <value>raft</value>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <!-- It looks for mistakes that it plants itself. -->
              <excludedTestClasses>
                <param>dengine.raft.simulation.InjectedBugTest</param>
              </excludedTestClasses>
              <jvmArgs>
                <jvmArg>-Xmx1g</jvmArg>
                <!-- Simulating all seeds for each mutant would take hours. -->
                <jvmArg>-Dseeds=0</jvmArg>
              </jvmArgs>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
