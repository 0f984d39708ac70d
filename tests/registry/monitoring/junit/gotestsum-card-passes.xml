<testsuites tests="2" failures="0" errors="0">
  <testsuite tests="2" failures="0" name="example.com/shop/card">
    <properties>
      <property name="go.version" value="go1.26.8 linux/amd64" />
    </properties>
    <testcase classname="example.com/shop/card" name="TestCard/an_order_is_paid_by_card" />
    <testcase classname="example.com/shop/card" name="TestCard" />
  </testsuite>
</testsuites>
