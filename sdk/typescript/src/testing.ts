// Runs services and entities in a test, without nodes.
export { Cluster, type ClusterOptions, type ClusterView } from "./testing_cluster.js";
export { checkSeeds, SeedFailed, type SeedOptions } from "./testing_seeds.js";
