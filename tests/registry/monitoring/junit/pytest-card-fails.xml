<testsuites name="pytest tests">
  <testsuite name="pytest" errors="0" failures="1" skipped="0" tests="1">
    <testcase classname="test_card" name="test_an_order_is_paid_by_card" />
    <testcase classname="test_card" name="test_an_order_is_paid_by_card">
      <failure message="AssertionError: assert ('fails' == 'passes'&#10;  &#10;  - passes&#10;  + fails or ('fails' == 'flaky'&#10;  &#10;  - flaky&#10;  + fails))" />
    </testcase>
  </testsuite>
</testsuites>
