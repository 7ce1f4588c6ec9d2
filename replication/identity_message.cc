#include "replication/identity_message.h"

namespace trireme {

v1::NodeIdentity EncodeIdentity(const Identity& identity) {
  v1::NodeIdentity wire;
  wire.set_cluster(identity.cluster);
  wire.set_node(identity.node.value());
  wire.set_group_count(identity.group_count);
  wire.set_incarnation(identity.incarnation);
  wire.set_formed(identity.formed);
  wire.set_rejoined(identity.rejoined);
  wire.set_started(identity.started);
  wire.set_backup(identity.backup);
  wire.set_zone(identity.zone);
  wire.set_address(identity.address);
  wire.set_why_not(identity.why_not);
  wire.set_retired(identity.retired);
  wire.set_replaced_cluster_id(identity.replaced_cluster_id);
  wire.set_cell(identity.cell);
  for (const auto& [node, peer] : identity.peers) {
    v1::KnownPeer* const known = wire.add_peers();
    known->set_node(node.value());
    known->set_zone(peer.zone);
    known->set_address(peer.address);
    known->set_cell(peer.cell);
    known->set_incarnation(peer.incarnation);
    known->set_newest_incarnation(peer.newest_incarnation);
  }
  for (const auto& [node, incarnation] : identity.founders) {
    v1::FirstMember* const member = wire.add_founders();
    member->set_node(node.value());
    member->set_incarnation(incarnation);
  }
  return wire;
}

Identity DecodeIdentity(const v1::NodeIdentity& wire) {
  Identity identity;
  identity.cluster = wire.cluster();
  identity.node = NodeId(wire.node());
  identity.group_count = wire.group_count();
  identity.incarnation = wire.incarnation();
  identity.formed = wire.formed();
  identity.rejoined = wire.rejoined();
  identity.started = wire.started();
  identity.backup = wire.backup();
  identity.zone = wire.zone();
  identity.address = wire.address();
  identity.why_not = wire.why_not();
  identity.retired = wire.retired();
  identity.replaced_cluster_id = wire.replaced_cluster_id();
  identity.cell = wire.cell();
  for (const v1::KnownPeer& peer : wire.peers()) {
    identity.peers[NodeId(peer.node())] = {peer.zone(), peer.address(),
                                           peer.cell(), peer.incarnation(),
                                           peer.newest_incarnation()};
  }
  for (const v1::FirstMember& member : wire.founders()) {
    identity.founders[NodeId(member.node())] = member.incarnation();
  }
  return identity;
}

}  // namespace trireme
