/** The protobuf messages of CSI 1.x and `pluginregistration`, with only the fields in use. */
import { bool, int64, message, string } from '@mycelium/grpc'

export const Nothing = message({})

const Capability = message({
  mount: [2, message({ fs_type: [1, string], mount_flags: [2, string, 'repeated'] })],
  access_mode: [3, message({ mode: [1, int64] })],
})
/** The values of `access_mode` whose names begin with `MULTI_NODE`. */
export const MULTI_NODE_MODES: readonly number[] = [3, 4, 5]

export const Stage = message({
  volume_id: [1, string],
  staging_target_path: [3, string],
  volume_capability: [4, Capability],
})

export const Publish = message({
  volume_id: [1, string],
  staging_target_path: [3, string],
  target_path: [4, string],
  volume_capability: [5, Capability],
  readonly: [6, bool],
})

/** The request to unstage or unpublish a volume, or to get its statistics. */
export const VolumeAt = message({ volume_id: [1, string], path: [2, string] })

export const Expand = message({
  volume_id: [1, string],
  volume_path: [2, string],
  capacity_range: [3, message({ required_bytes: [1, int64] })],
})
export const Expanded = message({ capacity_bytes: [1, int64] })

export const UNITS = { bytes: 1, inodes: 2 }
const Usage = message({
  available: [1, int64],
  total: [2, int64],
  used: [3, int64],
  unit: [4, int64],
})
export const Stats = message({ usage: [1, Usage, 'repeated'] })

export const ABILITIES = { stage: 1, stats: 2, expand: 3 }
export const Abilities = message({
  capabilities: [1, message({ rpc: [1, message({ type: [1, int64] })] }), 'repeated'],
})

export const NodeInfo = message({ node_id: [1, string] })
export const PluginInfo = message({ name: [1, string], vendor_version: [2, string] })

export const Registration = message({
  type: [1, string],
  name: [2, string],
  endpoint: [3, string],
  supported_versions: [4, string, 'repeated'],
})
export const Registered = message({ plugin_registered: [1, bool], error: [2, string] })
