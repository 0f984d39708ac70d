# Every operation, by its ID, with its summary. The documentation shows them in this order.
# Groups are for display only: generated clients are named after the tags, so those never change.

- title: Live settings
  description: >-
    A service reads its signed timeouts, retries and circuit breakers with a service token, and reports what it uses.
    Spring Cloud Config, OpenFeature and Envoy get the same settings in their own protocols. Files and Spring Cloud
    Config get no overrides.
  operations:
    read_settings: Get the settings of an integration
    read_all_settings: Get all settings of your system
    follow_settings: Follow new releases as a stream
    list_keys: Get the keys that verify signatures
    report_instance: Report what an instance uses
    read_settings_as: Get settings as a library's configuration
    read_losses: List what a library does differently
    read_spring: Get Spring property sources
    read_spring_of_label: Get Spring property sources, with a label
    read_spring_file: Get Spring properties as a file
    read_spring_file_of_label: Get Spring properties as a file, with a label
    evaluate_flag: Evaluate one setting for OpenFeature
    evaluate_flags: Evaluate all settings for OpenFeature
    discover_clusters: Get Envoy's clusters
    discover_routes: Get Envoy's routes

- title: Design records
  description: >-
    An integration has versions, and each version is one document. To change a value, start a draft, change it with
    its ETag, and submit it. Architects write; everyone reads.
  operations:
    list_integrations: List integrations
    get_integration: Get an integration
    get_document: Get the document of a version
    start_draft: Start a draft
    change_document: Change values of a draft
    save_document: Replace the document of a draft
    list_findings: List the findings of a version
    compare_versions: Compare two versions
    submit_revision: Submit a draft for review
    list_revisions: List versions
    restore_version: Copy an older version into the draft
    discard_draft: Discard a draft
    create_integration: Create an integration
    rename_integration: Rename an integration
    delete_integration: Delete an integration that was never approved
    search: Search the registry
    list_landscape_findings: List findings across integrations
    read_record_schema: Get the JSON Schema of a record

- title: Reviews
  description: >-
    See what waits for you, discuss a version, and send one change to many records as a change set.
    People sign in the console: no token can sign.
  operations:
    read_me: Get who you are and what waits for you
    list_reviews: List reviews and their signatures
    withdraw_signature: Withdraw your signature
    change_due_date: Change the due date of a review
    list_readers: List who was asked to read a version
    ask_readers: Ask colleagues to read a version
    remove_reader: End a request to read
    say_looks_good: Say that a version looks good
    list_threads: List the comments on a version
    open_thread: Comment on a version
    reply_in_thread: Reply in a thread
    resolve_thread: Resolve a thread
    edit_comment: Edit your comment
    delete_comment: Delete your comment
    list_change_sets: List change sets
    start_change_set: Preview a change set
    get_change_set: Get a change set
    correct_change_set: Correct a preview's values
    discard_change_set: Discard a preview
    submit_change_set: Submit a change set
    withdraw_change_set: Withdraw a change set's reviews
    promote_change_set: Promote a change set
    roll_back_change_set: Roll back a change set

- title: Releases and overrides
  description: >-
    See what is live in each environment, and change it. Approvers promote and roll back signed versions.
    People on call override values for up to eight hours.
  operations:
    list_served_settings: List what is live, and the active overrides
    begin_override: Start an override
    list_overrides: List an integration's overrides
    extend_override: Extend an override
    end_override: End an override
    get_board: Get an integration's status in each environment
    list_releases: List releases
    get_release_plan: Preview a release, rollback or override
    can_release: Check whether a version can be released
    promote_release: Promote a version
    publish_release: Publish a version
    schedule_release: Schedule a release
    get_schedule: Get a scheduled release
    cancel_schedule: Cancel a scheduled release
    roll_back: Roll back to an earlier release
    list_rollouts: List rollouts
    start_rollout: Start a rollout
    get_rollout: Get a rollout
    complete_rollout: Complete a rollout
    roll_back_rollout: Roll back a rollout
    can_retire: Check whether an integration can be retired

- title: Files and pipelines
  description: Keep records and configuration in Git, import API descriptions and documents, and export to other tools.
  operations:
    plan_records: Check files against the registry
    apply_records: Apply files
    read_configuration: Get the configuration as files
    import_file: Convert a file to a record
    import_landscape: Import teams, systems and integrations
    get_export: Export a version
    list_descriptions: List a version's API descriptions
    update_description: Send an API description
    download_description: Download an API description
    list_followed_sources: List followed URLs
    follow_source: Sync from a URL
    read_source: Read a followed URL now
    unfollow_source: Stop following a URL
    attach_file: Attach a file to a draft
    get_attachment: Download an attachment

- title: Dead letters
  description: Inspect the messages that consumers could not process, send them again, and say where they are collected.
  operations:
    list_dead_letter_sources: List sources with their counts
    list_dead_letters: List a source's dead letters
    get_dead_letter: Get a dead letter
    act_on_dead_letter_search: Stop or continue a search
    list_redrives: List a source's redrives
    draft_redrive: Plan a redrive
    get_redrive: Get a redrive
    act_on_redrive: Start, approve or stop a redrive
    report_resolved: Report redriven messages as processed
    list_dead_letter_source_settings: List the settings of sources
    create_dead_letter_source: Add a source
    read_dead_letter_source: Get a source
    change_dead_letter_source: Change a source
    delete_dead_letter_source: Delete a source
    list_brokers: List brokers
    create_broker: Add a broker
    read_broker: Get a broker
    change_broker: Change a broker
    delete_broker: Delete a broker

- title: Monitoring
  description: Compare designs with what runs, get rules and dashboards, and exchange alerts, test results and events.
  operations:
    list_observations: List drift between designs and traffic
    get_monitoring_file: Get an integration's rules or dashboard
    get_monitoring_file_of_all: Get one monitoring file for all integrations
    receive_alerts: Send alerts from Alertmanager
    list_promises: See whether what was signed really runs
    list_alerts: List an integration's alerts
    list_synthetic_checks: List synthetic checks
    start_synthetic_check: Start or change a synthetic check
    stop_synthetic_check: Stop a synthetic check
    list_scenario_results: List test scenarios and their results
    report_scenario_results: Report test results
    report_junit_results: Report JUnit XML files
    list_failed_tests: List the failed tests that stop a release
    dismiss_failed_tests: Dismiss failed tests
    report_file_delivery: Report that a file has arrived
    list_pacts: List Pact files
    get_pact: Get a Pact file
    list_webhooks: List webhooks
    create_webhook: Add a webhook
    read_webhook: Get a webhook
    change_webhook: Change a webhook
    delete_webhook: Delete a webhook

- title: Catalog and rules
  description: The teams, systems, environments, topics and events that records name, and your organisation's own rules.
  operations:
    list_teams: List teams
    create_team: Add a team
    read_team: Get a team
    change_team: Change a team
    delete_team: Delete a team
    list_systems: List systems
    create_system: Add a system
    read_system: Get a system
    change_system: Change a system
    delete_system: Delete a system
    list_environments: List environments
    create_environment: Add an environment
    read_environment: Get an environment
    change_environment: Change an environment
    delete_environment: Delete an environment
    list_topics: List topics and queues
    get_topic: Get a topic
    list_events: List event types
    get_event: Get an event type
    list_approval_rules: List approval rules
    create_approval_rule: Add an approval rule
    read_approval_rule: Get an approval rule
    change_approval_rule: Change an approval rule
    delete_approval_rule: Delete an approval rule
    list_house_rules: List house rules
    create_house_rule: Add a house rule
    read_house_rule: Get a house rule
    change_house_rule: Change a house rule
    delete_house_rule: Delete a house rule
    list_custom_fields: List custom fields
    create_custom_field: Add a custom field
    read_custom_field: Get a custom field
    change_custom_field: Change a custom field
    delete_custom_field: Delete a custom field

- title: Audit and access
  description: Read who did what, verify signatures, and manage people and their tokens.
  operations:
    list_audit_events: Read the audit log from a time or a cursor
    verify: Verify the signatures of a version or release
    list_live_versions: List what was live on a day
    read_about: Get the running release and your token's pin
    list_people: List people
    create_person: Add a person
    read_person: Get a person
    change_person: Change a person
    delete_person: Deactivate a person
    list_service_tokens: List service tokens
    create_service_token: Issue a service token
    read_service_token: Get a service token
    change_service_token: Change a service token
    rotate_service_token: Rotate a service token
    delete_service_token: Revoke a service token
    list_personal_tokens: List personal tokens
    list_machine_tokens: List machine tokens
    create_machine_token: Issue a machine token
    read_machine_token: Get a machine token
    change_machine_token: Change a machine token
    rotate_machine_token: Rotate a machine token
    delete_machine_token: Revoke a machine token
