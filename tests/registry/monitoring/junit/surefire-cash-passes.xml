<testsuite version="3.0.2" name="CashTest" tests="1" errors="0" skipped="0" failures="0">
  <testcase name="anOrderIsPaidInCash" classname="CashTest" />
</testsuite>
