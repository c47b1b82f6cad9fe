<?xml version="1.0" encoding="UTF-8"?>
<!-- Flink with its connector, which brings a Kafka client of its own, and a logger. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>stratalog.test</groupId>
    <artifactId>parent</artifactId>
    <version>1</version>
    <relativePath>../../../test/kit/outside/java</relativePath>
  </parent>
  <artifactId>flink</artifactId>
  <packaging>pom</packaging>
  <!-- Flink stays at 2.3, the newest release for which the connector is built. -->
  <dependencies>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-clients</artifactId>
      <version>2.3.1</version>
    </dependency>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-connector-base</artifactId>
      <version>2.3.0</version>
    </dependency>
    <dependency>
      <groupId>org.apache.flink</groupId>
      <artifactId>flink-connector-kafka</artifactId>
      <version>5.1.0-2.3</version>
    </dependency>
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>${slf4j.version}</version>
    </dependency>
  </dependencies>
</project>
