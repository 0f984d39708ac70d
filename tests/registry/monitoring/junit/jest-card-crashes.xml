<testsuites name="jest tests" tests="0" failures="0" errors="1">
  <testsuite name="card.test.js" errors="1" failures="0" skipped="0" tests="0">
    <testcase classname="Test suite failed to run" name="card.test.js" file="card.test.js">
      <error />
    </testcase>
    <testcase classname="Test suite failed to run" name="card.test.js" file="card.test.js">
      <failure />
    </testcase>
  </testsuite>
</testsuites>
