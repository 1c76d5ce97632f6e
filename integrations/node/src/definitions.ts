import type { Amount } from "./increment.js";

// Fields have the names of the REST API. Durations are strings such as "5m".

export interface MetricOptions {
  strategy?: "fixed_window" | "sliding_window" | "morris" | "heavy_hitters" | "distinct" | "max" | "min" | "last";
  labels?: readonly string[];
  /** The number of decimal places, 0 to 6. */
  scale?: number;
  /** Rounds amounts with more decimal places, instead of rejecting them. */
  round?: "half_even";
  minimum?: Amount;
  sampled?: boolean;
  when_full?: "heavy_hitters";
  bucket?: string;
  horizon?: string;
  base?: number;
  map_size?: number;
  log2_registers?: number;
}

export interface NamespaceUpdate {
  /** The attributes of keys. Those that are already declared stay. */
  attributes?: readonly string[];
  lateness?: string;
  retention?: string;
  event_id_horizon?: string;
  key_ttl?: string;
}

export interface NamespaceOptions extends NamespaceUpdate {
  metrics?: readonly (string | (MetricOptions & { name: string }))[];
  time_zone?: string;
  max_rate?: number;
  max_keys?: number;
  max_metrics?: number;
  max_watchers?: number;
  max_bytes_in_flight?: number;
  max_memory?: number;
}
