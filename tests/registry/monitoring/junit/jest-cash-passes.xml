<testsuites name="jest tests" tests="1" failures="0" errors="0">
  <testsuite name="cash" errors="0" failures="0" skipped="0" tests="1">
    <testcase classname="cash an order is paid in cash" name="cash an order is paid in cash" file="cash.test.js" />
  </testsuite>
</testsuites>
