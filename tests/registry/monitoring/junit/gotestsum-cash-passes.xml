<testsuites tests="1" failures="0" errors="0">
  <testsuite tests="1" failures="0" name="example.com/shop/cash">
    <properties>
      <property name="go.version" value="go1.26.8 linux/amd64" />
    </properties>
    <testcase classname="example.com/shop/cash" name="TestAnOrderIsPaidInCash" />
  </testsuite>
</testsuites>
