<testsuites tests="4" failures="4" errors="0">
  <testsuite tests="4" failures="4" name="example.com/shop/card">
    <properties>
      <property name="go.version" value="go1.26.8 linux/amd64" />
    </properties>
    <testcase classname="example.com/shop/card" name="TestCard/an_order_is_paid_by_card">
      <failure message="Failed" type="" />
    </testcase>
    <testcase classname="example.com/shop/card" name="TestCard">
      <failure message="Failed" type="" />
    </testcase>
    <testcase classname="example.com/shop/card" name="TestCard/an_order_is_paid_by_card">
      <failure message="Failed" type="" />
    </testcase>
    <testcase classname="example.com/shop/card" name="TestCard">
      <failure message="Failed" type="" />
    </testcase>
  </testsuite>
</testsuites>
