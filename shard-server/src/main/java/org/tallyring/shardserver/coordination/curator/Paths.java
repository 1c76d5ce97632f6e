package org.tallyring.shardserver.coordination.curator;

import java.util.List;

/** Defines the ZooKeeper paths of a cluster's nodes. */
record Paths(String clusterName) {

  String root() {
    return "/tallyring/" + clusterName;
  }

  String config() {
    return root() + "/config";
  }

  String members() {
    return root() + "/members";
  }

  String member(String id) {
    return members() + "/" + id;
  }

  String controller() {
    return root() + "/controller";
  }

  String assignment() {
    return root() + "/assignment";
  }

  String ranges() {
    return root() + "/ranges";
  }

  String range(int id) {
    return ranges() + "/" + id;
  }

  String namespaces() {
    return root() + "/namespaces";
  }

  String namespace(String name) {
    return namespaces() + "/" + name;
  }

  String snapshots() {
    return root() + "/snapshots";
  }

  String snapshot(String name) {
    return snapshots() + "/" + name;
  }

  String deliveries() {
    return root() + "/deliveries";
  }

  String deliveries(int rangeId) {
    return deliveries() + "/" + rangeId;
  }

  String maintenance() {
    return root() + "/tasks";
  }

  String signingKey() {
    return root() + "/signing-key";
  }

  /** The permanent nodes that hold only children. */
  List<String> parents() {
    return List.of(members(), controller(), ranges(), namespaces(), snapshots(), deliveries());
  }

  static String parent(String path) {
    return path.substring(0, path.lastIndexOf('/'));
  }

  /** The last segment of a path. */
  static String name(String path) {
    return path.substring(path.lastIndexOf('/') + 1);
  }
}
