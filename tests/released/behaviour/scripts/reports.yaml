# Inputs of reports.py. After a change to this file, record every release again.
scenarios:
  - {title: Provider returns 500, kind: error, expected: It is retried.}
  - {title: Happy payment, kind: happy, expected: It is paid.}

# Each starts with a run in which all tests pass. A step is a reporter with a file, or with one result of the first scenario.
sequences:
  repaired: [consumer fails, consumer all-pass]
  single-results: [consumer --failed, provider --passed, person --failed, consumer all-pass]
  explicit-pass: [consumer fails, consumer --passed, consumer fails]
  explicit-pass-of-person: [person fails, person --passed]
  explicit-pass-of-other-system: [consumer fails, provider --passed]
  person-then-pipeline: [person fails, consumer fails, consumer all-pass]
  other-system: [consumer fails, provider all-pass]
  other-shard: [consumer fails, consumer other-shard]
  skipped: [consumer fails, consumer skipped]
  unrelated: [consumer unrelated-fails, consumer all-pass, consumer only-unrelated-fails]
  crash: [consumer pytest-crashes, consumer all-pass]
  vitest: [consumer vitest-crashes, consumer vitest-passes]
  interrupted: [consumer pytest-is-interrupted, consumer all-pass]
  reruns: [consumer merged-rerun, consumer unmerged-rerun, consumer merged-rerun]

files:
  all-pass: [test_provider_returns_500 passes, test_happy_payment passes]
  fails: [test_provider_returns_500 fails, test_happy_payment passes]
  skipped: [test_provider_returns_500 is-skipped, test_happy_payment passes]
  other-shard: [test_provider_returns_500_twice passes]
  unrelated-fails: [test_provider_returns_500 passes, test_pdf_footer fails]
  only-unrelated-fails: [test_pdf_footer fails]
  pytest-crashes: >-
    <testsuite name="pytest"><testcase classname="" name="shop"><error message="collection failure"/></testcase>
    <testcase classname="cart" name="test_happy_payment"/></testsuite>
  pytest-is-interrupted: >-
    <testsuite name="orders"><testcase classname="shop" name="test_happy_payment"/><testcase/></testsuite>
  vitest-crashes: >-
    <testsuite name="a.test.js"><testcase classname="a.test.js" name="happy payment"/>
    <testcase classname="a.test.js" name="card &gt; provider returns 500"><skipped/></testcase>
    <testcase classname="a.test.js" name="card"><failure/></testcase></testsuite>
  vitest-passes: >-
    <testsuite name="a.test.js"><testcase classname="a.test.js" name="card &gt; provider returns 500"/></testsuite>
  merged-rerun: >-
    <testsuite name="PayTest"><testcase classname="PayTest" name="providerReturns500()"><flakyFailure/></testcase></testsuite>
  unmerged-rerun: >-
    <testsuite name="PayTest"><testcase classname="PayTest" name="providerReturns500()"><failure/></testcase>
    <testcase classname="PayTest" name="providerReturns500()"/></testsuite>
