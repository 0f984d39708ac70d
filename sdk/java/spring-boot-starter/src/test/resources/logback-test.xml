<!-- The harness answers on stdout, so nothing may be logged there. -->
<configuration>
  <root level="OFF"/>
</configuration>
