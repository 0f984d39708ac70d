# What Vitest 4.1, Node.js 20, jest 30, unittest-xml-reporting and pytest 9 write when one file passes or crashes.
# Times and stack traces are left out.
vitest:
  passes: |
    <testsuites name="vitest tests"><testsuite name="v/card.test.js">
    <testcase classname="v/card.test.js" name="card &gt; visa &gt; an order is paid"/></testsuite></testsuites>
  import: |
    <testsuites name="vitest tests"><testsuite name="v/card.test.js">
    <testcase classname="v/card.test.js" name="v/card.test.js"><failure message="x"/></testcase></testsuite></testsuites>
  file-hook: |
    <testsuites name="vitest tests"><testsuite name="v/card.test.js">
    <testcase classname="v/card.test.js" name="card &gt; visa &gt; an order is paid"><skipped/></testcase>
    <testcase classname="v/card.test.js" name="v/card.test.js"><failure message="x"/></testcase></testsuite></testsuites>
  before-hook: |
    <testsuites name="vitest tests"><testsuite name="v/card.test.js">
    <testcase classname="v/card.test.js" name="card &gt; visa &gt; an order is paid"><skipped/></testcase>
    <testcase classname="v/card.test.js" name="card"><failure message="x"/></testcase></testsuite></testsuites>
  inner-hook: |
    <testsuites name="vitest tests"><testsuite name="v/card.test.js">
    <testcase classname="v/card.test.js" name="card &gt; visa &gt; an order is paid"><skipped/></testcase>
    <testcase classname="v/card.test.js" name="visa"><failure message="x"/></testcase></testsuite></testsuites>
  after-hook: |
    <testsuites name="vitest tests"><testsuite name="v/card.test.js">
    <testcase classname="v/card.test.js" name="card &gt; visa &gt; an order is paid"/>
    <testcase classname="v/card.test.js" name="card"><failure message="x"/></testcase></testsuite></testsuites>
node:
  passes: |
    <testsuites><testsuite name="card">
    <testcase name="an order is paid" classname="test"/></testsuite></testsuites>
  import: |
    <testsuites>
    <testcase name="/n/card.test.js" classname="test"><failure message="test failed"/></testcase></testsuites>
jest:
  passes: |
    <testsuites name="jest tests"><testsuite name="card">
    <testcase classname="card an order is paid" name="card an order is paid"/></testsuite></testsuites>
  after-hook: |
    <testsuites name="jest tests"><testsuite name="card">
    <testcase classname="card an order is paid" name="card an order is paid"/>
    <testcase classname=" Test execution failure: could be caused by test hooks like 'afterAll'." name=" Test execution failure: could be caused by test hooks like 'afterAll'."><failure/></testcase></testsuite></testsuites>
unittest:
  passes: |
    <testsuites><testsuite name="test_card.CardTest" file="test_card.py">
    <testcase classname="test_card.CardTest" name="test_an_order_is_paid" file="test_card.py"/></testsuite></testsuites>
  import: |
    <testsuites><testsuite name="unittest.loader._FailedTest" file="unittest/loader.py">
    <testcase classname="unittest.loader._FailedTest" name="test_card" file="/lib/python3.11/unittest/loader.py"><error message="Failed to import test module: test_card"/></testcase></testsuite></testsuites>
  file-hook: |
    <testsuites><testsuite name="unittest.suite._ErrorHolder" file="unittest/suite.py">
    <testcase classname="" name="setUpModule (test_card)"><error message="x"/></testcase></testsuite></testsuites>
  before-hook: |
    <testsuites><testsuite name="unittest.suite._ErrorHolder" file="unittest/suite.py">
    <testcase classname="" name="setUpClass (test_card.CardTest)"><error message="x"/></testcase></testsuite></testsuites>
pytest:
  internal-error: |
    <testsuites name="pytest tests"><testsuite name="pytest">
    <testcase classname="pytest" name="internal"><error message="internal error"/></testcase></testsuite></testsuites>
  passes: |
    <testsuites name="pytest tests"><testsuite name="orders">
    <testcase classname="test_card" name="test_an_order_is_paid"/></testsuite></testsuites>
  interruption: |
    <testsuites name="pytest tests"><testsuite name="orders"><testcase/></testsuite></testsuites>
