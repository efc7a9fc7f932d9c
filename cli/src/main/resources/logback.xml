<?xml version="1.0" encoding="UTF-8"?>
<!-- One line per event on standard error: epoch, operation, node and reason are key-value pairs. -->
<configuration>
  <statusListener class="ch.qos.logback.core.status.NopStatusListener" />
  <appender name="stderr" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder>
      <pattern>%d{yyyy-MM-dd'T'HH:mm:ss.SSSXXX} %-5level %logger{0} %msg %kvp%n%rEx</pattern>
    </encoder>
  </appender>
  <!-- Ratis logs each election at INFO. The manager logs them itself. -->
  <logger name="org.apache.ratis" level="WARN" />
  <!-- It logs a line for each call that the other side ends or damages. -->
  <logger name="org.apache.ratis.grpc.server.GrpcServerProtocolService" level="ERROR" />
  <!-- The benchmark cuts its connections on purpose. -->
  <logger name="com.zaxxer.hikari" level="ERROR" />
  <root level="INFO">
    <appender-ref ref="stderr" />
  </root>
</configuration>
