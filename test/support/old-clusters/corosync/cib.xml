<cib crm_feature_set="3.16.1" validate-with="pacemaker-3.9" epoch="13" num_updates="5" admin_epoch="0" cib-last-written="Sat Nov 21 15:44:34 2026" update-origin="ip1" update-client="cibadmin" update-user="root" have-quorum="1" dc-uuid="1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-have-watchdog" name="have-watchdog" value="false"/>
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="2.1.5-a3f44794f94"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="corosync"/>
        <nvpair id="cib-bootstrap-options-cluster-name" name="cluster-name" value="webcluster"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="ignore"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ip1"/>
      <node id="2" uname="ip2"/>
    </nodes>
    <resources>
      <primitive id="virtual_ip" class="ocf" type="IPaddr2" provider="heartbeat">
        <instance_attributes id="virtual_ip-instance_attributes">
          <nvpair id="virtual_ip-instance_attributes-cidr_netmask" name="cidr_netmask" value="32"/>
          <nvpair id="virtual_ip-instance_attributes-ip" name="ip" value="192.168.33.20"/>
          <nvpair id="virtual_ip-instance_attributes-nic" name="nic" value="eth0"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="30s" id="virtual_ip-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="20s" id="virtual_ip-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="20s" id="virtual_ip-stop-interval-0s"/>
        </operations>
      </primitive>
      <primitive id="webserver" class="ocf" type="apache" provider="heartbeat">
        <instance_attributes id="webserver-instance_attributes">
          <nvpair id="webserver-instance_attributes-configfile" name="configfile" value="/etc/httpd/conf/httpd.conf"/>
          <nvpair id="webserver-instance_attributes-statusurl" name="statusurl" value="http://localhost/server-status"/>
        </instance_attributes>
        <operations>
          <op name="monitor" interval="30s" id="webserver-monitor-interval-30s"/>
          <op name="start" interval="0s" timeout="40s" id="webserver-start-interval-0s"/>
          <op name="stop" interval="0s" timeout="60s" id="webserver-stop-interval-0s"/>
        </operations>
        <meta_attributes id="webserver-meta_attributes">
          <nvpair id="webserver-meta_attributes-migration-threshold" name="migration-threshold" value="10"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation rsc="webserver" with-rsc="virtual_ip" score="INFINITY" id="colocation-webserver-virtual_ip-INFINITY"/>
      <rsc_order first="virtual_ip" then="webserver" first-action="start" then-action="start" id="order-virtual_ip-webserver-mandatory"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-meta_attributes">
        <nvpair id="rsc_defaults-meta_attributes-migration-threshold" name="migration-threshold" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
