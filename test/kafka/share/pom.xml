<?xml version="1.0" encoding="UTF-8"?>
<!-- Kafka's command line tools, with a logger. -->
<project xmlns="http://maven.apache.org/POM/4.0.0">
  <modelVersion>4.0.0</modelVersion>
  <parent>
    <groupId>stratalog.test</groupId>
    <artifactId>parent</artifactId>
    <version>1</version>
    <relativePath>../../kit/outside/java</relativePath>
  </parent>
  <artifactId>kafka-share-tools</artifactId>
  <packaging>pom</packaging>
  <dependencies>
    <dependency>
      <groupId>org.apache.kafka</groupId>
      <artifactId>kafka-tools</artifactId>
      <version>${kafka.version}</version>
    </dependency>
    <!-- The tools report errors only through a logger. -->
    <dependency>
      <groupId>org.slf4j</groupId>
      <artifactId>slf4j-simple</artifactId>
      <version>${slf4j.version}</version>
    </dependency>
  </dependencies>
</project>
