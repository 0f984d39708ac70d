<testsuites name="pytest tests">
  <testsuite name="pytest" errors="1" failures="0" skipped="0" tests="1">
    <testcase classname="" name="test_card">
      <error message="collection failure" />
    </testcase>
  </testsuite>
</testsuites>
