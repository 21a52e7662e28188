<cib epoch="17" num_updates="4" admin_epoch="0" validate-with="pacemaker-1.2" crm_feature_set="3.0.9" cib-last-written="Mon Mar  2 10:11:12 2015" have-quorum="1" dc-uuid="ip1">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-dc-version" name="dc-version" value="1.1.11-97629de"/>
        <nvpair id="cib-bootstrap-options-cluster-infrastructure" name="cluster-infrastructure" value="cman"/>
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
        <nvpair id="cib-bootstrap-options-no-quorum-policy" name="no-quorum-policy" value="ignore"/>
        <nvpair id="cib-bootstrap-options-last-lrm-refresh" name="last-lrm-refresh" value="1425291000"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="ip1" uname="ip1"/>
      <node id="ip2" uname="ip2"/>
    </nodes>
    <resources>
      <primitive class="ocf" id="virtual_ip" provider="heartbeat" type="IPaddr2">
        <instance_attributes id="virtual_ip-instance_attributes">
          <nvpair id="virtual_ip-instance_attributes-ip" name="ip" value="192.168.33.20"/>
          <nvpair id="virtual_ip-instance_attributes-nic" name="nic" value="eth0"/>
          <nvpair id="virtual_ip-instance_attributes-cidr_netmask" name="cidr_netmask" value="32"/>
        </instance_attributes>
        <operations>
          <op id="virtual_ip-monitor-interval-30s" interval="30s" name="monitor"/>
        </operations>
      </primitive>
      <primitive class="ocf" id="webserver" provider="heartbeat" type="apache">
        <instance_attributes id="webserver-instance_attributes">
          <nvpair id="webserver-instance_attributes-configfile" name="configfile" value="/etc/httpd/conf/httpd.conf"/>
          <nvpair id="webserver-instance_attributes-statusurl" name="statusurl" value="http://localhost/server-status"/>
        </instance_attributes>
        <operations>
          <op id="webserver-monitor-interval-30s" interval="30s" name="monitor"/>
        </operations>
        <meta_attributes id="webserver-meta_attributes">
          <nvpair id="webserver-meta_attributes-migration-threshold" name="migration-threshold" value="10"/>
        </meta_attributes>
      </primitive>
    </resources>
    <constraints>
      <rsc_colocation id="colocation-webserver-virtual_ip-INFINITY" rsc="webserver" score="INFINITY" with-rsc="virtual_ip"/>
      <rsc_order first="virtual_ip" first-action="start" id="order-virtual_ip-webserver-mandatory" then="webserver" then-action="start"/>
    </constraints>
    <rsc_defaults>
      <meta_attributes id="rsc_defaults-options">
        <nvpair id="rsc_defaults-options-migration-threshold" name="migration-threshold" value="1"/>
      </meta_attributes>
    </rsc_defaults>
  </configuration>
  <status/>
</cib>
