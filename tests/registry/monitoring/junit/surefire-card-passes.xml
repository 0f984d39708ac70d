<testsuite version="3.0.2" name="CardTest" tests="1" errors="0" skipped="0" failures="0">
  <testcase name="anOrderIsPaidByCard" classname="CardTest" />
</testsuite>
