<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <encoder>
      <pattern>%d{HH:mm:ss.SSS} %-5level %logger{20} - %msg%n%ex{3}</pattern>
    </encoder>
  </appender>
  <!-- without a container engine the tests say what they skip -->
  <logger name="org.testcontainers" level="OFF"/>
  <!-- tests break servers on purpose, and client libraries log each failure -->
  <root level="ERROR">
    <appender-ref ref="console"/>
  </root>
</configuration>
