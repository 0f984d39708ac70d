<testsuite version="3.0.2" name="CardTest" tests="1" errors="0" skipped="0" failures="0">
  <testcase name="anOrderIsPaidByCard" classname="CardTest">
    <flakyFailure message="expected: &lt;true&gt; but was: &lt;false&gt;" type="org.opentest4j.AssertionFailedError">
      <stackTrace />
    </flakyFailure>
  </testcase>
</testsuite>
