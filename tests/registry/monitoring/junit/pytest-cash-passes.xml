<testsuites name="pytest tests">
  <testsuite name="pytest" errors="0" failures="0" skipped="0" tests="1">
    <testcase classname="test_cash" name="test_an_order_is_paid_in_cash" />
  </testsuite>
</testsuites>
