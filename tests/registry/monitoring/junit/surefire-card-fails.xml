<testsuite version="3.0.2" name="CardTest" tests="1" errors="0" skipped="0" failures="1">
  <testcase name="anOrderIsPaidByCard" classname="CardTest">
    <failure message="expected: &lt;true&gt; but was: &lt;false&gt;" type="org.opentest4j.AssertionFailedError" />
    <rerunFailure message="expected: &lt;true&gt; but was: &lt;false&gt;" type="org.opentest4j.AssertionFailedError">
      <stackTrace />
    </rerunFailure>
  </testcase>
</testsuite>
