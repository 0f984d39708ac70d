# Answers of releases that were wrong. "List a correction" in CONTRIBUTING.md explains the entries.

- reason: Proxies and clients repeated a write without its key, or a forbidden call under another spelling of its path.
  test: tests/registry/formats/dialects/test_behaviour.py::test_provider_receives_what_was_designed_or_a_loss_says_otherwise
  wrong_until: 0.4.0
  differences:
    - 'file/axios-retry/*idempotent*: gone'
    - 'file/got/*idempotent*: gone'
    - 'file/got/* > calculateDelay: *: gone'
    - 'file/envoy/* > routes > #1 > match > *'
    - 'file/envoy/base > * > routes > #1 > typed_per_filter_config: gone'
    - 'file/envoy/read-without-retries > * > routes > #2 > *'
    - 'xds/routes > * > routes > #1 > typed_per_filter_config: gone'
    - 'file/nginx/* > server { > location /*: gone'
    - 'file/spring-cloud-gateway/* > methods: *'
    - 'file/spring-cloud-gateway/* > predicates: *"Method=*'
    - 'file/traefik/* > routers > api > *'
    - 'file/urllib3/* > allowed_methods: null became *'

- reason: The files for meshes and gateways repeated such calls too.
  test: tests/registry/formats/dialects/test_untested.py::test_no_forbidden_call_is_repeated
  wrong_until: 0.4.0
  differences:
    - 'file/azure-api-management/*<retry condition=*: gone'
    - 'file/dapr/* > retries > api > *'
    - 'file/envoy-gateway/* > retry: gone'
    - 'file/envoy-gateway/* > requestTimeout: "10s" became "2s"'
    - 'file/istio/* > match > #1 > *'
    - 'file/kong/read-without-retries > * > retries: 2 became 0'
    - 'file/kong/read-without-retries > * > http_statuses: *'

- reason: The contract's own policy repeated a write that has no key.
  test: tests/registry/formats/dialects/test_behaviour.py::test_provider_receives_what_was_designed_or_a_loss_says_otherwise
  wrong_until: 0.4.0
  differences:
    - 'file/*/keyless-write > * > "api": { > *: gone'
    - 'file/*/keyless-write > *retry > instances > api > *'
    - 'file/dotnet/keyless-write > Resilience > api > Retry > *'
    - 'file/p-retry/keyless-write > api > *'
    - 'file/smallrye/keyless-write > smallrye.faulttolerance."api".*: gone'

- reason: Istio kept a host ejected for longer than the signed open time.
  test: tests/registry/formats/dialects/test_untested.py::test_istio_lets_a_host_return_after_the_open_time
  wrong_until: 0.4.0
  differences:
    - 'file/istio/* > outlierDetection > interval: "60s" became "1s"'

- reason: A single failed or slow call raised an alert.
  test: tests/registry/formats/monitoring/test_outages.py::test_at_one_call_a_minute_an_outage_alerts_and_one_failure_does_not
  wrong_until: 0.4.0
  differences:
    - 'monitoring/prometheus-rule* > IntegrationError* > expr: *failed_calls*'
    - 'monitoring/prometheus-rule* > IntegrationLatency* > expr: *'

- reason: One outage paged a team several times, without saying how many calls fail.
  test: tests/traffic/test_paging.py::test_eight_outages_page_the_right_team_once_and_make_eight_rows
  wrong_until: 0.4.0
  differences:
    - 'monitoring/prometheus-rule*annotations > summary: *'
    - 'monitoring/prometheus-rule-tests/base > * > base: error budget used *'

- reason: A notification listed alerts that had ended.
  test: tests/traffic/test_paging.py::test_a_page_only_lists_what_is_firing
  wrong_until: 0.4.0
  differences:
    - 'monitoring/alertmanager* > receivers > * became *.Alerts.Firing*'

- reason: A template with all its blanks filled in got findings about values that follow from others.
  test: tests/registry/design/rules/test_template.py::test_filled_template_only_gets_suggestions_about_the_authors_values
  wrong_until: 0.4.0
  differences:
    - 'findings/* > body-missing *[pay].request_schema: gone'
    - 'findings/* > pact-missing testing.pact.consumer: gone'
    - 'findings/* > pact-missing testing.pact.provider: gone'
    - 'findings/* > metric-*[integration_pay_latency_p99_ms].name: gone'
    - 'findings/without-contracts.0.operations.0.name > *operations[#1].*: gone'
    - 'findings/without-monitoring.metrics.0.lasting > alert-incomplete *: gone'
    - 'findings/without-topics.0.key > strict-without-key *: gone'
    - 'findings/without-topics.0.kind > topic-incomplete *: gone'

- reason: Nothing warned of a write that is retried without an idempotency key.
  test: tests/registry/services/authoring/test_keyless_write_notices.py::test_only_a_decision_about_retries_ends_the_finding
  wrong_until: 0.4.0
  differences:
    - 'findings/second-write-without-key > write-without-key *: new warning'

- reason: Without a schema, a response that lost a field or a request of another shape was called harmless.
  test: tests/registry/design/diff/test_examples.py::test_every_other_shape_is_not_compared
  wrong_until: 0.4.0
  differences:
    - 'verdict/request-example-gains-field > *'
    - 'verdict/response-example-loses-field > *'
    - 'verdict/without-*_example > *'

- reason: A message was shown as done although nothing showed that a consumer had read it.
  test: tests/registry/dead_letters/redrives/test_watching.py::test_without_any_group_the_result_is_unknown
  wrong_until: 0.4.0
  differences:
    - 'redrive/no-group > letters: ["presumed_resolved"] became ["uncertain"]'

- reason: An ordinary event was skipped as an envelope.
  test: tests/console/dead_letters/test_envelopes.py::test_message_whose_error_is_not_read_from_its_body_is_sent
  wrong_until: 0.5.0
  differences:
    - 'redrive/ordinary-event > delivered: 0 became 1'
    - 'redrive/ordinary-event > letters: ["open"] became ["presumed_resolved"]'
    - 'redrive/ordinary-event > progress > presumed_resolved: 0 became 1'
    - 'redrive/ordinary-event > progress > sent: 0 became 1'
    - 'redrive/ordinary-event > progress > skipped: 1 became 0'
    - 'redrive/ordinary-event > progress > total: 0 became 1'

- reason: Slack read names in alerts as markup, such as a call to the whole channel.
  test: tests/registry/formats/monitoring/test_other_forms.py::test_names_stay_text_in_slack
  wrong_until: 0.5.0
  differences:
    - 'monitoring/alertmanager* > slack*onfigs > #? > text: * became *summary | reReplaceAll*'
    - 'monitoring/alertmanager* > slack*onfigs > #? > title: * became *summary | reReplaceAll*'

- reason: Alerts and service levels didn't follow what an environment serves, and OpenSLO added up all environments.
  test: tests/alerting/test_served_versions.py::test_service_levels_are_those_of_one_environment
  wrong_until: 0.8.0
  differences:
    - 'monitoring/openslo/* > query: * became *environment=*production*'

- reason: An outage of the registry resolved the alerts that were firing.
  test: tests/alerting/test_silence_and_refusal.py::test_each_firing_alert_outlasts_an_outage_of_the_registry
  wrong_until: 0.8.0
  differences:
    - 'monitoring/prometheus-rule* > expr: * became *) or on (environment, contract) (-1 *integration:registry:down*'

- reason: An alert didn't say that its breaker was forced open.
  test: tests/alerting/test_silence_and_refusal.py::test_an_alert_says_that_its_breaker_is_forced_open
  wrong_until: 0.8.0
  differences:
    - 'monitoring/prometheus-rule* > summary: * became *while an override holds the breaker*'

- reason: An alert didn't say that its latency is estimated, or that its lag counts messages.
  test: tests/alerting/test_silence_and_refusal.py::test_an_alert_says_what_is_really_compared
  wrong_until: 0.8.0
  differences:
    - 'monitoring/prometheus-rule* > annotations > * became *, estimated between*'
    - 'monitoring/prometheus-rule-tests/base > * > base: latency p99 above *: gone'

- reason: can-release forgot a failed test at the next version.
  test: tests/registry/services/monitoring/test_lasting_results.py::test_a_result_lasts_as_long_as_what_it_tested
  wrong_until: 0.8.0
  differences: []

- reason: can-release forgot a failed test after 90 days.
  test: tests/registry/services/monitoring/test_lasting_results.py::test_pruning_neither_loses_a_failure_nor_brings_it_back
  wrong_until: 0.8.0
  differences: []

- reason: can-release used the result of the pact in the opposite direction.
  test: tests/registry/services/monitoring/test_pact_matrix.py::test_each_direction_gets_its_own_result
  wrong_until: 0.8.0
  differences: []

- reason: An old verification cleared a newer failure of a pact.
  test: tests/registry/services/monitoring/test_pact_matrix.py::test_only_a_newer_verification_clears_a_failure_from_ci
  wrong_until: 0.8.0
  differences: []

- reason: can-release used a synthetic check of a URL that the environment didn't serve.
  test: tests/registry/services/monitoring/test_checked_versions.py::test_a_check_calls_what_is_served
  wrong_until: 0.8.0
  differences: []

- reason: can-release failed on the synthetic check of a contract that was no longer served.
  test: tests/registry/services/monitoring/test_checked_versions.py::test_a_check_pauses_while_its_contract_is_not_served
  wrong_until: 0.8.0
  differences: []

- reason: The synthetic check of a retired integration was listed as running.
  test: tests/registry/services/monitoring/test_checked_versions.py::test_the_check_of_a_retired_integration_does_not_run
  wrong_until: 0.8.0
  differences: []

- reason: A schedule with other runs, or a changed writer, saga step or order of steps, was harmless.
  test: tests/released/verdicts/test_verdicts.py::test_only_the_corrected_verdicts_differ_from_the_release
  wrong_until: 0.9.0
  differences:
    - 'edit/csv/other-runs > *'
    - 'edit/saga/other-compensation > *'

- reason: A schedule was said to have no time zone, although it was read in that of its deadline.
  test: tests/api/authoring/test_pipeline_verdicts.py::test_a_schedule_has_the_time_zone_of_its_deadline
  wrong_until: 0.9.0
  differences:
    - 'findings/csv/same-runs-in-deadlines-zone > schedule-zone-missing *: gone'

- reason: The map, deletion and replacement forgot the systems of sagas, topics and events that were no party.
  test: tests/involved_systems/test_every_field.py::test_every_page_knows_a_system_that_is_no_party
  wrong_until: 0.9.0
  differences: []

- reason: A replacement kept the old system's folder, token endpoint and other addresses without a word.
  test: tests/involved_systems/test_every_field.py::test_replacing_asks_for_every_address
  wrong_until: 0.9.0
  differences: []

- reason: The diagram, the map and a topic's consumers named wrong readers, or none.
  test: tests/involved_systems/test_unknown_names.py::test_a_topics_readers
  wrong_until: 0.9.0
  differences: []

- reason: A change set put a new step or column last, and copied no new order.
  test: tests/registry/design/test_merged_order.py::test_no_order_that_a_side_decided_is_lost_without_a_question
  wrong_until: 0.9.0
  differences: []

- reason: Settings and service levels held without a counted call of that contract, or with uncounted GraphQL errors.
  test: tests/overviews/test_one_answer.py::test_only_what_was_observed_is_met
  wrong_until: 0.9.0
  differences: []

- reason: An error rate held while the current calls failed more often than signed.
  test: tests/overviews/test_one_answer.py::test_the_signed_level_counts_without_a_worker
  wrong_until: 0.9.0
  differences: []

- reason: >-
    A queue with dead letters held, and an unreadable one failed. An alert held without input or receiver, or while the
    rules API failed. A removed rule, route, secret or scrape counted as not set up.
  test: tests/alerting/test_promises.py::test_each_broken_part_changes_exactly_its_promises
  wrong_until: 0.9.0
  differences: []

- reason: >-
    Another test or system cleared a failed test, a run with a crash counted as a pass, and a passed rerun of gotestsum
    failed.
  test: tests/registry/services/monitoring/test_failed_tests.py::test_the_gate_follows_what_each_pipeline_last_saw
  wrong_until: 0.9.0
  differences:
    - 'report/other-shard/2 > *'
    - 'report/other-system/2 > *'
    - 'report/explicit-pass-of-other-system/2 > *'
    - 'report/crash/1 > require-results: 0 became 1'
    - 'report/vitest/1 > require-results: 0 became 1'

- reason: A correct answer failed its synthetic check if it was compressed.
  test: tests/registry/services/monitoring/test_check_tokens.py::test_a_compressed_answer_is_judged_like_a_plain_one
  wrong_until: 0.9.0
  differences: []

- reason: Generated files ended streams at a call's deadline, and listed no difference.
  test: tests/registry/formats/dialects/test_streams.py::test_real_streams_outlast_the_deadline_of_a_call
  wrong_until: 0.9.0
  differences: []

- reason: The checks of alerts and dead letters passed although their servers couldn't be read.
  test: tests/overviews/test_one_answer.py::test_a_release_check_does_not_pass_on_what_cannot_be_read
  wrong_until: 0.9.0
  differences: []

- reason: A connection that stays open had a worst-case time per call.
  test: tests/overviews/test_protocol_claims.py::test_a_review_gives_only_calls_a_worst_case
  wrong_until: 0.9.0
  differences: []

- reason: Alerts on errors and latency stayed off after a breaker closed, although the later calls broke their threshold.
  test: tests/registry/formats/monitoring/test_outages.py::test_after_a_breaker_closes_only_the_calls_since_then_count
  wrong_until: 0.9.0
  differences: []

- reason: An alert with an overwritten label failed the release check of another environment, and rolled it back.
  test: tests/alerting/test_origins.py::test_every_kind_of_alert_counts_where_its_trouble_is
  wrong_until: 0.9.0
  differences: []

- reason: An alert held while it was inhibited, silenced by an external label, or refused by its receiver.
  test: tests/alerting/test_company_servers.py::test_an_inhibited_alert_is_not_met
  wrong_until: 0.9.0
  differences: []

- reason: The command sync-alerts ended with 0 although the servers kept older rules and routes.
  test: tests/alerting/test_sync_command.py::test_a_file_that_is_mounted_alone_is_never_up_to_date
  wrong_until: 0.9.0
  differences: []

- reason: A comparison named the statuses of the retry list, although the error table decided what was retried.
  test: tests/template/test_sentences.py::test_each_page_names_the_statuses_that_are_really_retried
  wrong_until: 0.9.0
  differences: []

- reason: Calls that failed for lack of the service's own credentials were missing from the error rate.
  test: tests/alerting/test_credential_failures.py::test_the_python_sdk_reports_a_dead_token_endpoint
  wrong_until: 0.9.0
  differences: []

- reason: A correct provider failed the pact of an imported template, or with a second signed success status.
  test: tests/template/test_bodies.py::test_only_a_correct_provider_passes_the_pact
  wrong_until: 0.9.0
  differences: []

# These patterns also apply to earlier releases, so each names the old and the new answer.

- reason: A failed test outlasted its reporter's explicit pass of the scenario.
  test: tests/registry/services/monitoring/test_failed_tests.py::test_an_explicit_pass_ends_the_reporters_own_failures_from_its_version_on
  wrong_until: 0.10.0
  differences:
    - 'report/explicit-pass/2 > *: 1 became 0'
    - 'report/explicit-pass/2 > scenario: "failed" became "passed"'
    - 'report/explicit-pass-of-person/2 > *: 1 became 0'
    - 'report/explicit-pass-of-person/2 > scenario: "failed" became "passed"'

- reason: A failure that a person had reported outlasted a pass of that test in CI.
  test: tests/registry/services/monitoring/test_failed_tests.py::test_a_pass_of_the_same_test_ends_a_persons_failure
  wrong_until: 0.10.0
  differences:
    - 'report/person-then-pipeline/3 > *: 1 became 0'
    - 'report/person-then-pipeline/3 > scenario: "failed" became "passed"'

- reason: An ordinary failed test that matches no scenario stopped a release, also after it was deleted.
  test: tests/registry/services/monitoring/test_unmatched_failures.py::test_an_ordinary_failure_only_warns
  wrong_until: 0.10.0
  differences:
    - 'report/unrelated/? > require-results: 1 became 0'

- reason: A failed hook of Vitest never ended, and an interrupted run of pytest passed if its suite had another name.
  test: tests/registry/services/monitoring/test_unmatched_failures.py::test_a_crash_lasts_until_a_run_that_passes
  wrong_until: 0.10.0
  differences:
    - 'report/vitest/2 > require-results: 1 became 0'
    - 'report/interrupted/1 > require-results: 0 became 1'

- reason: If the suite of pytest had another name, a failed try before a skipped rerun counted as a pass.
  test: tests/registry/services/monitoring/test_failed_tests.py::test_a_try_before_a_skipped_rerun_is_no_pass
  wrong_until: 0.10.0
  differences: []

- reason: A schedule with the same runs was not compared.
  test: tests/registry/design/definitions/test_same_runs.py::test_the_verdict_follows_a_plain_list_of_the_runs_of_another_year
  wrong_until: 0.10.0
  differences:
    - 'edit/*/same-runs* > exit: 1 became 0'
    - 'edit/*/same-runs* > verdict*: "not_compared" became "harmless"'

- reason: The description of a file's field stopped a pipeline, although it held no layout.
  test: tests/api/authoring/test_pipeline_verdicts.py::test_only_the_review_stops_at_a_description_that_holds_no_layout
  wrong_until: 0.10.0
  differences:
    - 'edit/csv/*description > exit: 1 became 0'
    - 'edit/csv/*description > verdict*: "not_compared" became "harmless"'
    - 'edit/fixed-width/description-beside-type > exit: 1 became 0'
    - 'edit/fixed-width/description-beside-type > verdict*: "not_compared" became "harmless"'
    - 'description > *: "not_compared" became "harmless"'
    - 'description > sync: 1 became 0'

- reason: Marking a path parameter as required was breaking.
  test: tests/api/authoring/test_pipeline_verdicts.py::test_a_path_parameter_was_always_required
  wrong_until: 0.10.0
  differences:
    - 'edit/rest/required-path-parameter > exit: 1 became 0'
    - 'edit/rest/required-path-parameter > verdict*: "breaking" became "harmless"'

- reason: A script that replaced a system left out each record with another address than base URLs.
  test: tests/involved_systems/test_every_field.py::test_a_script_only_has_to_replace_the_base_urls
  wrong_until: 0.10.0
  differences:
    - 'replacement/* > state: "left_out" became "pending"'
    - 'replacement/*/with-urls > verdict: null became *'
