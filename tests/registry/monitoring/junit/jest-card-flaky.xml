<testsuites name="jest tests" tests="1" failures="0" errors="0">
  <testsuite name="card" errors="0" failures="0" skipped="0" tests="1">
    <testcase classname="card an order is paid by card" name="card an order is paid by card" file="card.test.js" />
  </testsuite>
</testsuites>
