<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>lb-cluster</short>
  <description>Tokens and messages between the two nodes of an lb-cluster. Another port in cluster.yaml needs that port and the next one instead. Port 5407 carries open connections in a planned move between hosts that share no segment. IGMP lets the host answer the queries of switches, which otherwise stop sending it multicast.</description>
  <port protocol="udp" port="5405"/>
  <port protocol="udp" port="5406"/>
  <port protocol="udp" port="5407"/>
  <protocol value="igmp"/>
</service>
