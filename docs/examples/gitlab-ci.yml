# Add to .gitlab-ci.yml. Set the variables REGISTRY_URL, REGISTRY_SDK and REGISTRY_TOKEN (masked).
# REGISTRY_SDK is what pip installs, such as ./vendor/integration_registry_sdk-0.13.0-py3-none-any.whl
.records:
  image: python:3.15
  before_script:
    - pip install "$REGISTRY_SDK"

check-records:
  extends: .records
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  script:
    - python -m integration_registry lint integrations --format junit --output records.xml
    - python -m integration_registry apply integrations --plan
  artifacts:
    when: always
    reports:
      junit: records.xml

submit-records:
  extends: .records
  resource_group: design-records
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  script:
    - python -m integration_registry apply integrations --yes --message="$CI_COMMIT_TITLE ($CI_COMMIT_SHORT_SHA)"
