# Words that state nothing themselves. The names of the record's fields count as labels too.
labels: >-
  a acceptable action address alert alerting alerts and applicable approval approvals aspect attempt attribute
  authorization backoff broker business by caller class cloudevents code column comment comments condition config
  configuration connection consumers context contract count custom data dedup design detail diagram different distributed
  dlq document downtime driven duration event exceeded expectation field for frame guarantees handling happy header history
  http impact in integration integrations item key label lag letters limit limiting limits link listed loss management
  maximum metric metrics min ms note of off offs optional option other outcome parameter partition party pattern patterns
  producers property publisher queues rationale reason remark remarks replicas response reviewers rpm rps s scenario
  seconds server setting settings side sign strategies successful tbd test tests the timeout trace propagation type urls values when
  author date version endpoint direction every error half longest second tba tbc todo step subgraph consumerside providerside participant as s1 s2 s3
  c p svc gw q db alertsystem
# Words that a number, a choice or a list may be written with. The template's words count too.
values: >-
  about above after all an any approx approximately are around async at auth back basic below but calendar calls circa credentials
  daily day days do don during e each equal equals errors except excluding failed failing false five fixed four from full
  half hmac hour hourly hours interval intervals is json jwt kafka last least less longer mail milliseconds million minute
  minutes month monthly months more most never no none not nothing oauth oidc once one or over percent quarterly rabbitmq
  req reset resets rolling sec second seconds six stays sync t ten than three times timeouts to true twice two under up
  use via week weekly weeks with within without x year yearly years yes zero
