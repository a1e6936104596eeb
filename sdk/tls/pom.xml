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

  <artifactId>dengine-tls</artifactId>
  <name>dengine-tls</name>
  <description>Certificates and keys from PEM files, for nodes and clients.</description>

  <properties>
    <module.name>dengine.tls</module.name>
    <compile.against.oldest.phase>process-resources</compile.against.oldest.phase>
    <maven.compiler.release>17</maven.compiler.release>
    <test.on.older.java.phase>test</test.on.older.java.phase>
  </properties>

  <dependencies>
    <!--
      What grpc-netty needs of Netty. Without these, Maven would give applications gRPC's older version, because the Netty BOM
      that this build imports does not reach them.
    -->
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-codec-http2</artifactId>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-handler-proxy</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.netty</groupId>
      <artifactId>netty-transport-native-unix-common</artifactId>
      <scope>runtime</scope>
    </dependency>
    <dependency>
      <groupId>io.grpc</groupId>
      <artifactId>grpc-netty</artifactId>
    </dependency>
    <!-- Makes certificates, in CertificateAuthority only: whoever uses that has to add it. -->
    <dependency>
      <groupId>org.bouncycastle</groupId>
      <artifactId>bcpkix-jdk18on</artifactId>
      <optional>true</optional>
    </dependency>
  </dependencies>
</project>
