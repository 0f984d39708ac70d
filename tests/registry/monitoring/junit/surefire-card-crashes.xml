<testsuite version="3.0.2" name="CardTest" tests="1" errors="1" skipped="0" failures="0">
  <testcase name="" classname="CardTest">
    <error type="java.lang.IllegalStateException" />
    <rerunError type="java.lang.IllegalStateException">
      <stackTrace />
    </rerunError>
  </testcase>
</testsuite>
