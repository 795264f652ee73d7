/** Chooses the failover mode of a workload, and the size of its guest. */
import { toDo } from '@mycelium/interface/errors'
import { type ProjectSource, replicasOf } from '../model/project-source.ts'
import { valueAt } from '../model/outline.ts'
import { heapMebibytesOf, tmpfsMebibytesOf } from './stated-memory.ts'
import type { Survival } from '../model/survival-costs.ts'

/** A Compose service or a Kubernetes container. */
export interface Workload {
  readonly name: string
  readonly image: string
  /**
   * Whether it persists data. `unknown` means no volume is declared, but the image may have one.
   */
  readonly data: 'kept' | 'none' | 'unknown'
  readonly replicas: number
  /** The memory limit, or 0 if there is none. */
  readonly memoryMebibytes: number
  readonly reservedMebibytes: number
  /** The largest heap or buffer that its settings state. */
  readonly heapMebibytes?: number
  /** The stated sizes of its `/dev/shm` and tmpfs mounts. They take memory only as they fill. */
  readonly tmpfsMebibytes?: number
  /** The CPU limit, or 0 if there is none. */
  readonly cpus: number
}

export interface GuestSettings {
  readonly survive: Survival
  readonly memoryMebibytes: number
  /** The part of a guessed memory that is always reserved. Absent if nothing was guessed. */
  readonly memoryFloorMebibytes?: number | undefined
  readonly cpus: number
  readonly diskMebibytes: number
}

export interface Selection extends GuestSettings {
  /** The reason for the choice of `survive`. */
  readonly why: string
}

/** The selection for a WASI module. It has no alternative, because a guest runs Linux programs. */
export const PROCESS_SELECTION = {
  why: 'a WASI module runs deterministically, so three nodes can run it at once without a VM',
  survives: [
    'any one node may fail or miscompute, and its memory, files and connections go on',
    'a connection ends with the node at which its client has entered',
    'after a power cut of all nodes, it has everything that it has answered',
  ],
  cost: 'input waits until it is on two disks, and output until two nodes agree',
  lacks: 'threads, child processes, outgoing connections, and imports beyond WASI preview 1',
} as const

const MEBIBYTE = 2 ** 20
/** The memory for the kernel, the engine, and Compose during a deploy. */
const GUEST_MEBIBYTES = 384
/**
 * The memory for a service without a limit. This and the sizes by image below are generous guesses.
 */
const SERVICE_MEBIBYTES = 256
const MEMORY_BY_IMAGE: readonly (readonly [RegExp, number])[] = [
  [/^gitlab-[ce]e$|^ollama$/, 4_096],
  [/^(?:elasticsearch|opensearch|cassandra|clickhouse-server|immich-.*|minecraft-server)$/, 1_536],
  [/^(?:mysql|mongo|keycloak|jenkins|kafka|paperless-ngx|home-assistant|jellyfin)$/, 768],
]
/** What a process needs beside its heap, as a share of the heap, if that is over the guess. */
const HEAP_OVERHEAD = 0.25
/** The minimum guest memory if any service has no limit. */
export const GUESSED_MEBIBYTES_MIN = 1_024
/** What a guest with a guessed size always reserves, beside the sizes that its services state. */
export const FLOOR_MEBIBYTES = 256
const MEMORY_STEP_MEBIBYTES = 128
/** The largest size of a VM. A larger guess would be refused as a malformed request. */
const MEMORY_MEBIBYTES_MAX = 1_048_576
/** The base disk size. The disk is sparse, so it uses space only as it fills. */
const DISK_MEBIBYTES = 16_384
/** Disk space per uploaded byte. Archives are unpacked, and two versions coexist for a while. */
const DISK_PER_CONTENT = 6
const DATABASE =
  /postg|pgvect|timescale|mysql|mariadb|mongo|redis|valkey|memcached|rabbitmq|mosquitto|influxdb/
const STATELESS = /^(?:nginx(?:-unprivileged)?|httpd|haproxy|whoami|cloudflared)$/

const programOf = ({ image }: Workload): string => image.replaceAll(/^.*\/|[:@].*$/g, '')

/**
 * Selects the failover mode and guest size.
 * @param known - `cpus` caps the default CPU count, and `contentBytes` is the size of files and
 * archives
 */
export function selectModel(
  workloads: readonly Workload[],
  known: { readonly cpus: number; readonly contentBytes?: number },
): Selection {
  const needed = workloads.reduce((sum, one) => sum + one.replicas * memoryOf(one), GUEST_MEBIBYTES)
  const least = workloads.every((one) => one.memoryMebibytes > 0) ? 0 : GUESSED_MEBIBYTES_MIN
  const steps = Math.ceil(Math.max(needed, least) / MEMORY_STEP_MEBIBYTES)
  const memoryMebibytes = Math.min(steps * MEMORY_STEP_MEBIBYTES, MEMORY_MEBIBYTES_MAX)
  const stated = workloads.reduce((sum, one) => sum + one.replicas * statedMemoryOf(one), 0)
  const floor = FLOOR_MEBIBYTES + Math.ceil(stated)
  const usual = Math.min(known.cpus, workloads.length > 4 ? 4 : 2)
  const contentGibibytes = Math.floor((DISK_PER_CONTENT * (known.contentBytes ?? 0)) / 2 ** 30)
  return {
    ...survivalOf(workloads),
    memoryMebibytes,
    ...(least > 0 && { memoryFloorMebibytes: Math.min(floor, MEMORY_MEBIBYTES_MAX) }),
    cpus: Math.ceil(Math.max(usual, ...workloads.map(({ cpus }) => cpus))),
    diskMebibytes: DISK_MEBIBYTES + 1_024 * contentGibibytes,
  }
}

/**
 * Returns the defaults of a new project. `restart` is never the default: it loses volumes, which a
 * later version of the project may have.
 */
export function defaultsOf({ why: _, survive, ...sizes }: Selection): GuestSettings {
  return { ...sizes, survive: survive === 'restart' ? 'memory' : survive }
}

/** What the hosts of a project report about replicating its memory. */
export interface MemoryCosts {
  /** The pause of each checkpoint, if a host finds dirty pages only by hashing. */
  readonly hashPauseMs?: number | undefined
  /** The cost and its reason, if the hosts' CPUs differ so that the guest would be emulated. */
  readonly emulationCost?: string | undefined
}

/** Returns why these hosts should not replicate memory, or undefined if they may. */
export function whyNotMemory({ hashPauseMs, emulationCost }: MemoryCosts = {}): string | undefined {
  if (emulationCost !== undefined) return `with --survive memory ${emulationCost}`
  if (hashPauseMs === undefined) return undefined
  return (
    `replicating its memory would pause it for up to ${hashPauseMs} ms at each checkpoint, ` +
    'because a host has to hash all of it'
  )
}

/**
 * Returns the selection and defaults of a project whose hosts should not replicate memory.
 *
 * @param cost - why they should not
 */
export function preferDisk(
  selection: Selection,
  cost: string,
): { readonly selection: Selection; readonly defaults: GuestSettings } {
  const changed: Selection =
    selection.survive === 'restart'
      ? { ...selection, why: `${selection.why}; the default is --survive disk, since ${cost}` }
      : { ...selection, survive: 'disk', why: cost }
  return { selection: changed, defaults: { ...defaultsOf(selection), survive: 'disk' } }
}

/** Returns the names of the workloads whose memory is guessed, because they have no limit. */
export function guessedNamesOf(workloads: readonly Workload[]): string[] {
  return workloads.filter((one) => one.memoryMebibytes === 0).map(({ name }) => name)
}

/** Warns of each size in a workload's settings that does not fit into the guest or its limit. */
export function memoryWarningsOf(workload: Workload, guestMebibytes: number): string[] {
  const { name, memoryMebibytes: limit, heapMebibytes: heap = 0, tmpfsMebibytes = 0 } = workload
  const guest = `the guest's ${guestMebibytes} MiB`
  const remedy = toDo('', 'lower that, or give the guest more memory')
  const ofHeap = `${name} states a heap or buffer of ${heap} MiB, which does not fit into`
  return [
    limit >= guestMebibytes && `${name} may take more memory than ${guest}`,
    limit > 0 && heap > limit && toDo(`${ofHeap} its limit of ${limit} MiB`, 'raise the limit'),
    heap > 0 && heap + GUEST_MEBIBYTES > guestMebibytes && `${ofHeap} ${guest}. ${remedy}`,
    tmpfsMebibytes >= guestMebibytes &&
      `${name} may put ${tmpfsMebibytes} MiB into shm_size and tmpfs, which do not fit into ` +
        `${guest}. ${remedy}`,
  ].filter((warning) => warning !== false)
}

function statedMemoryOf(workload: Workload): number {
  const { memoryMebibytes, reservedMebibytes, heapMebibytes = 0 } = workload
  return memoryMebibytes || Math.max(reservedMebibytes, heapMebibytes)
}

function memoryOf(workload: Workload): number {
  const [, guess = SERVICE_MEBIBYTES] =
    MEMORY_BY_IMAGE.find(([name]) => name.test(programOf(workload))) ?? []
  const { memoryMebibytes, reservedMebibytes, heapMebibytes: heap = 0 } = workload
  const withHeap = heap + Math.max(SERVICE_MEBIBYTES, heap * HEAP_OVERHEAD)
  return memoryMebibytes || Math.max(guess, reservedMebibytes, withHeap)
}

function survivalOf(workloads: readonly Workload[]): Pick<Selection, 'survive' | 'why'> {
  const database = workloads.find((one) => DATABASE.test(programOf(one)))
  const stateful = workloads.find(({ data }) => data === 'kept')
  const unknown = workloads.find((one) => one.data === 'unknown' && !STATELESS.test(programOf(one)))
  const reason =
    (database && `${database.name} holds data and long connections`) ??
    (stateful && `${stateful.name} keeps data`) ??
    (unknown && `${unknown.name} may keep data or sessions`)
  if (reason === undefined) return { survive: 'restart', why: 'nothing in it keeps data' }
  return { survive: 'memory', why: reason }
}

export function workloadsOf({ services }: ProjectSource['model']): Workload[] {
  return Object.entries(services).map(([name, service]) => {
    const most = (...keys: readonly string[]): number =>
      Math.max(0, ...keys.map((key) => Number(valueAt(service, key)) || 0))
    const writes = service.volumes?.some((one) => one.type !== 'tmpfs' && !one.read_only)
    return {
      name,
      image: service.image ?? '',
      data: writes ? 'kept' : 'unknown',
      replicas: replicasOf(service),
      memoryMebibytes: most('mem_limit', 'deploy.resources.limits.memory') / MEBIBYTE,
      reservedMebibytes: most('mem_reservation', 'deploy.resources.reservations.memory') / MEBIBYTE,
      heapMebibytes: heapMebibytesOf(service),
      tmpfsMebibytes: tmpfsMebibytesOf(service),
      cpus: most('cpus', 'deploy.resources.limits.cpus'),
    }
  })
}
