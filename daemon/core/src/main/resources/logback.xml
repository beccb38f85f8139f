<configuration>
  <appender name="console" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder class="io.heliograph.core.log.LineEncoder"/>
  </appender>
  <!-- these libraries log every lost connection; our own classes log the relevant ones -->
  <logger name="io.atomix" level="off"/>
  <logger name="io.heliograph.raft.atomix.server.GuardedRaftContext" level="error"/>
  <logger name="org.apache.zookeeper" level="error"/>
  <logger name="org.apache.curator" level="off"/>
  <logger name="com.orbitz.consul" level="off"/>
  <logger name="com.zaxxer.hikari" level="error"/>
  <logger name="org.mariadb.jdbc" level="off"/>
  <logger name="org.eclipse.jetty" level="warn"/>
  <!-- logs each request with an invalid Host header -->
  <logger name="org.eclipse.jetty.util.HostPort" level="error"/>
  <logger name="io.netty" level="error"/>
  <logger name="io.grpc" level="error"/>
  <root level="info">
    <appender-ref ref="console"/>
  </root>
</configuration>
