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

  <artifactId>dengine-storage</artifactId>
  <name>dengine-storage</name>
  <description>Segmented log, vote records and snapshot files on a disk.</description>

  <properties>
    <maven.compiler.release>21</maven.compiler.release>
    <test.on.java21.phase>test</test.on.java21.phase>
    <test.tuning>${test.tuning.computing}</test.tuning>
  </properties>

  <dependencies>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-engine</artifactId>
    </dependency>
    <!-- Tries the interleavings of the log's thread with the one that prepares its next file. -->
    <dependency>
      <groupId>org.jetbrains.lincheck</groupId>
      <artifactId>lincheck</artifactId>
      <scope>test</scope>
    </dependency>
    <dependency>
      <groupId>io.dengine</groupId>
      <artifactId>dengine-fixtures</artifactId>
      <scope>test</scope>
    </dependency>
  </dependencies>

  <build>
    <plugins>
      <!--
        The simulated disk is for tests only: it is compiled with the tests here, and published in the jar of testkit, which
        takes it from this folder.
      -->
      <plugin>
        <groupId>org.codehaus.mojo</groupId>
        <artifactId>build-helper-maven-plugin</artifactId>
        <executions>
          <execution>
            <id>simulated-disk</id>
            <phase>generate-test-sources</phase>
            <goals>
              <goal>add-test-source</goal>
            </goals>
            <configuration>
              <sources>
                <source>src/simulated/java</source>
              </sources>
            </configuration>
          </execution>
        </executions>
      </plugin>
    </plugins>
  </build>
  <profiles>
    <!-- JAVA_HOME=<jdk-25> mvn -Pfull -Dmutation=storage -pl core/storage -am process-test-classes -->
    <profile>
      <id>mutation</id>
      <activation>
        <property>
          <name>mutation</name>
          <value>storage</value>
        </property>
      </activation>
      <build>
        <plugins>
          <plugin>
            <groupId>org.pitest</groupId>
            <artifactId>pitest-maven</artifactId>
            <configuration>
              <!-- The sweeps of crash states and damage would take hours; the others wait for threads or processes. -->
              <excludedTestClasses>
                <param>dengine.storage.CrashTest</param>
                <param>dengine.storage.CorruptionSweepTest</param>
                <param>dengine.storage.CorruptionTest</param>
                <param>dengine.storage.SegmentPreallocationTest</param>
                <param>dengine.storage.DirectoryTest</param>
                <param>dengine.storage.log.Interleaved*</param>
              </excludedTestClasses>
            </configuration>
          </plugin>
        </plugins>
      </build>
    </profile>
  </profiles>
</project>
