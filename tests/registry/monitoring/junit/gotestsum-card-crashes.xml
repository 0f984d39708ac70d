<testsuites tests="0" failures="1" errors="0">
  <testsuite tests="0" failures="0" name="example.com/shop/card">
    <properties>
      <property name="go.version" value="go1.26.8 linux/amd64" />
    </properties>
    <testcase classname="" name="TestMain">
      <failure message="Failed" type="" />
    </testcase>
  </testsuite>
</testsuites>
