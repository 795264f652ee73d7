import type { PeerDeclaration } from '@mycelium/component/peers'
import { VM_PORTS } from '@mycelium/lan'
import { CONSOLES } from './supervisor/consoles.ts'
import { CONVERSION_JOBS } from './conversion/peer-rpc.ts'
import { COSTS } from './costs/peer-rpc.ts'
import { CLAIMS, REVIEWS } from './supervisor/memory-rpc.ts'
import { DISK_COPIES } from './disks/disk-copies.ts'
import { HOLDINGS } from './leases/host-survey.ts'
import { INTRODUCTIONS } from './supervisor/introductions.ts'
import { KEEP_ALIVES } from './supervisor/shared-keep-alive.ts'
import { OLDER_COPIES } from './older-copies/peer-rpc.ts'
import { RENEWALS } from './upgrade/peer-rpc.ts'
import { SCREENS } from './screen/screens.ts'
import { DISK_REQUESTS } from './snapshots/peer-rpc.ts'

/** What other nodes ask of the component `vms`. */
export const PEERS: readonly PeerDeclaration[] = [
  CONSOLES,
  HOLDINGS,
  INTRODUCTIONS,
  KEEP_ALIVES,
  CLAIMS,
  REVIEWS,
  RENEWALS,
  COSTS,
  DISK_COPIES,
  OLDER_COPIES,
  CONVERSION_JOBS,
  DISK_REQUESTS,
  VM_PORTS,
  SCREENS,
]
