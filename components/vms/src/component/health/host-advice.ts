/** Watches what the machine does to host processes: updates of their files, swap and pages. */
import { readFile } from 'node:fs/promises'
import type { Directory, Finding, Offer } from '@mycelium/component'
import type { Clock, NodeId } from '@mycelium/interface'
import { pause } from '@mycelium/interface/system'
import { pageAdvice } from '../../core/health/host-pages.ts'
import { REPLACED_FILES_SERVICE, replacedFilesAdvice } from '../../core/health/replaced-files.ts'
import { cgroupsAbove, swapAdvice } from '../../core/health/swap.ts'
import type { LocalHost } from '../supervisor/local-host.ts'
import { runsReplacedFiles } from '../../replaced-files.ts'

/** The time between two checks. Each reads the memory maps of two processes for each guest. */
const CHECK_MS = 30_000
const CGROUPS = '/sys/fs/cgroup'

type Host = Pick<LocalHost, 'pid' | 'qemuPid'>

export interface HostAdviceDeps {
  readonly clock: Clock
  readonly self: NodeId
  readonly directory: Pick<Directory, 'offersOf'>
  /** Returns the host processes on this machine, by the name of their VM. */
  readonly hosts: () => ReadonlyMap<string, Host>
}

export class HostAdvice {
  readonly #deps: HostAdviceDeps
  /** A process keeps a replaced file until it ends, and its successor is another object. */
  readonly #outdated = new WeakSet<Host>()
  #ofMemory: readonly (Finding | undefined)[] = []
  /** The page size never changes, and reading it walks all mappings, so that is done once. */
  #mappings: string | undefined

  constructor(deps: HostAdviceDeps) {
    this.#deps = deps
  }

  /** Checks regularly until `signal` aborts. Never rejects. */
  async watch(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await pause(CHECK_MS, signal, this.#deps.clock)) await this.check()
  }

  async check(): Promise<void> {
    const hosts = [...this.#deps.hosts().values()]
    for (const host of hosts) {
      if (await runsReplacedFiles(host)) this.#outdated.add(host)
      else this.#outdated.delete(host)
    }
    this.#ofMemory = hosts.length > 0 ? [await checkSwap(), ...(await this.#checkPages())] : []
  }

  async #checkPages(): Promise<Finding[]> {
    this.#mappings ??= /^KernelPageSize:.*/m.exec(await read('/proc/self/smaps'))?.[0] ?? ''
    const sharedHugePages = await read('/sys/kernel/mm/transparent_hugepage/shmem_enabled')
    return pageAdvice({ mappings: this.#mappings, sharedHugePages })
  }

  /** Tells the other nodes of this machine's guests that run replaced files. */
  get offers(): readonly Offer[] {
    const vms = this.#ownOutdated()
    return vms.length > 0 ? [{ service: REPLACED_FILES_SERVICE, details: { vms } }] : []
  }

  get findings(): Finding[] {
    const { self, directory } = this.#deps
    const others = directory
      .offersOf(REPLACED_FILES_SERVICE)
      .filter(({ node, isReached }) => node !== self && isReached)
      .map(({ node, details }) => ({ node, vms: details?.['vms'] ?? [] }))
    const replaced = replacedFilesAdvice([{ node: self, vms: this.#ownOutdated() }, ...others])
    return [replaced, ...this.#ofMemory].filter((one) => one !== undefined)
  }

  #ownOutdated(): string[] {
    return [...this.#deps.hosts()].flatMap(([vm, host]) => (this.#outdated.has(host) ? vm : []))
  }
}

/** Each file is absent if the kernel lacks its feature. */
const read = (path: string): Promise<string> => readFile(path, 'utf8').catch(() => '')

async function checkSwap(): Promise<Finding | undefined> {
  const groups = cgroupsAbove(await read('/proc/self/cgroup'))
  return swapAdvice({
    swaps: await read('/proc/swaps'),
    controllers: await read(`${CGROUPS}/cgroup.controllers`),
    limits: await Promise.all(groups.map((group) => read(`${CGROUPS}${group}/memory.swap.max`))),
  })
}
