# Save as .github/workflows/integrations.yml. Set the variables REGISTRY_URL and REGISTRY_SDK, and the secret
# REGISTRY_TOKEN. REGISTRY_SDK is what pip installs, such as ./vendor/integration_registry_sdk-0.13.0-py3-none-any.whl
name: Design records
on:
  pull_request:
  push:
    branches: [main]
permissions:
  contents: read
concurrency: design-records-${{ github.ref }}
jobs:
  records:
    runs-on: ubuntu-latest
    env:
      REGISTRY_URL: ${{ vars.REGISTRY_URL }}
      REGISTRY_SDK: ${{ vars.REGISTRY_SDK }}
      REGISTRY_TOKEN: ${{ secrets.REGISTRY_TOKEN }}
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with:
          python-version: "3.15"
      - run: pip install "$REGISTRY_SDK"
      - run: python -m integration_registry lint integrations --format github
      - if: github.event_name == 'pull_request'
        run: python -m integration_registry apply integrations --plan
      - if: github.event_name == 'push'
        run: python -m integration_registry apply integrations --yes --message="$(git log -1 --format='%s (%h)')"
