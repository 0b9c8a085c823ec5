/** The fields of INFO that a confined user sees. Any other is left out, so a new counter cannot show other stores. */

/** The sections compute these for the user's store or its clients. */
const OWN = `
  connected_clients blocked_clients tracking_clients pubsub_clients watching_clients
  used_memory used_memory_human used_memory_peak used_memory_peak_human used_memory_peak_perc used_memory_overhead
  used_memory_dataset used_memory_dataset_perc maxmemory maxmemory_human maxmemory_policy
  total_connections_received total_commands_processed total_net_input_bytes total_net_output_bytes total_error_replies
  instantaneous_ops_per_sec instantaneous_input_kbps instantaneous_output_kbps
  expired_keys evicted_keys keyspace_hits keyspace_misses pubsub_channels pubsub_patterns pubsubshard_channels`;
const OWN_FAMILIES = /^(?:db\d+$|slave\d+$|cmdstat_|errorstat_)/;

/** These count nothing that clients do: they are constants, or the identity, settings and state of the server. */
const SHARED = `
  redis_version redis_mode hypercache_version os arch_bits process_id executable run_id node_id tcp_port
  server_time_usec uptime_in_seconds uptime_in_days config_file availability_zone
  maxclients paused_reason paused_actions paused_timeout_milliseconds
  used_memory_startup mem_not_counted_for_evict mem_replication_backlog mem_clients_slaves
  total_system_memory total_system_memory_human number_of_functions number_of_libraries
  loading async_loading rdb_bgsave_in_progress rdb_last_save_time rdb_last_bgsave_status
  aof_enabled aof_last_write_status aof_rewrite_in_progress aof_rewrite_scheduled aof_last_bgrewrite_status
  role connected_slaves master_host master_port master_link_status master_last_io_seconds_ago master_sync_in_progress
  slave_priority slave_read_only module cluster_enabled
  cluster_name cluster_id storage_nodes absent_members busy_nodes gateways`;

const SHOWN = new Set(`${OWN} ${SHARED}`.trim().split(/\s+/));

export function isShownToConfined(field: string): boolean {
  return SHOWN.has(field) || OWN_FAMILIES.test(field);
}
