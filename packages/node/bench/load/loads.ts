/** The loads of the benchmark. Each prepares what it needs, so that it can run alone. */
import { readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { DrillNode } from '@mycelium/drills/testing'
import { benchNumber } from '@mycelium/test-support/bench-settings'
import { median } from '@mycelium/test-support/statistics'
import { FileServer, type FileServerInit, type Waits } from './file-server.ts'
import type { SlowDisk } from './slow-disk.ts'

const FILE_BYTES = benchNumber('MIB', 64) * 2 ** 20
/** With an emulated guest, this rate gives the ratio of a real guest to a link of 1 Gbit/s. */
const MEGABITS = benchNumber('MBIT', 100)
/** The rewritten file must fit in a container's `/dev/shm`. */
const REWRITTEN_MEBIBYTES = Math.min(48, Math.ceil((0.75 * FILE_BYTES) / 2 ** 20))
const REWRITES = 3
/** The time for the last effects of a load to reach the standby and its disk. */
const SETTLE_MS = 6_000

const COPY = 'cat /data/a /data/b >/data/e; sync'
const REWRITE =
  `for i in $(seq ${REWRITES}); do dd if=/dev/urandom of=/dev/shm/x bs=1M ` +
  `count=${REWRITTEN_MEBIBYTES} conv=notrunc status=none; done`

/** One result. Without a `baseline`, it is compared with the same result of another mode. */
export interface Result {
  readonly name: string
  readonly unit: string
  readonly value: number
  readonly baseline?: { readonly name: string; readonly value: number }
}

function sentBy({ pid }: DrillNode): number {
  const [, line = ''] = /eth0:(.*)/.exec(readFileSync(`/proc/${pid}/net/dev`, 'utf8')) ?? []
  return Number(line.trim().split(/ +/)[8])
}

/** Returns the bytes that each process of a machine has written to storage (proc_pid_io(5)). */
function writtenBy({ pids }: DrillNode): Map<number, number> {
  const written = new Map<number, number>()
  for (const pid of pids) {
    try {
      const text = readFileSync(`/proc/${pid}/io`, 'utf8')
      written.set(pid, Number(/^write_bytes: (\d+)/m.exec(text)?.[1]))
    } catch {
      // The process has ended.
    }
  }
  return written
}

export class Loads {
  readonly results: Result[] = []
  /** The small requests of all loads, and those that have failed. */
  readonly requests = { count: 0, failures: 0 }
  readonly #server: FileServer
  readonly #init: FileServerInit
  readonly #slowDisk: SlowDisk
  readonly #files = new Set<string>()

  constructor(server: FileServer, init: FileServerInit, slowDisk: SlowDisk) {
    this.#server = server
    this.#init = init
    this.#slowDisk = slowDisk
  }

  async upload(): Promise<void> {
    await this.#store('a', 'b')
    for (const path of ['c', 'd']) await this.#measureUpload('upload', path)
  }

  async download(): Promise<void> {
    await this.#store('a')
    await this.#dropCache()
    for (const source of ['disk', 'page cache']) {
      await this.#measureBytes(`download from the ${source}`, () => this.#server.download('a'))
    }
  }

  async 'read-bytes'(): Promise<void> {
    await this.#store('b')
    await this.#dropCache()
    await this.#measureBytes('read in the guest', () => this.#server.run('cat /data/b >/dev/null'))
  }

  async read(): Promise<void> {
    await this.#store('a', 'b', 'c', 'd')
    await this.#dropCache()
    await this.#onSlowLink(() => this.#measureWaits('read', 'cat /data/[abcd] >/dev/null'))
  }

  async copy(): Promise<void> {
    await this.#prepareCopy()
    await this.#onSlowLink(() => this.#measureWaits('copy', COPY))
  }

  async rewrite(): Promise<void> {
    const seconds = (REWRITES * REWRITTEN_MEBIBYTES * 2 ** 20 * 8) / (MEGABITS * 1e6)
    const baseline = { name: 'twice its bytes at the rate of the link', value: 2 * seconds }
    await this.#onSlowLink(() => this.#measureWaits('rewrite of memory', REWRITE, baseline))
  }

  /** The mode `disk` writes by io_uring, which cannot be slowed down. So it is no baseline here. */
  async 'slow-disk'(): Promise<void> {
    if (this.#init.survive !== 'memory') return
    const copy = (): Promise<Waits> => this.#waits(this.#server, () => this.#server.run(COPY))
    await this.#prepareCopy()
    const fast = await copy()
    await this.#prepareCopy()
    this.#slowDisk.setFolder(join(dirname(this.#server.standby.socket), 'disks'))
    const slow = await copy()
    const { writtenBytes, syncs } = this.#slowDisk.counts()
    this.#slowDisk.setFolder('')
    console.error(`the slow disk took ${Math.round(writtenBytes / 1e6)} MB and ${syncs} syncs`)
    if (writtenBytes < 2 * FILE_BYTES) throw new Error('the copy did not pass the slow disk')
    const name = "copy with a slow standby's disk"
    const beside = (value: number): Result['baseline'] => ({ name: 'a fast disk', value })
    const longest = ({ waits }: Waits): number => Math.max(...waits)
    this.#add(`${name}: longest wait`, 's', longest(slow), beside(longest(fast)))
    this.#add(`${name}: time`, 's', slow.workSeconds, beside(fast.workSeconds))
  }

  /** The quiet project keeps its memory in both modes, and sends it over the same link. */
  async neighbor(): Promise<void> {
    const init = { ...this.#init, name: 'quiet', survive: 'memory' }
    const quiet = await FileServer.deploy(init, this.#server.active)
    await quiet.download('small')
    await this.#prepareCopy()
    await this.#onSlowLink(async () => {
      const { waits } = await this.#waits(quiet, () => this.#server.run(`${COPY}; ${REWRITE}`))
      this.#add('quiet project beside a busy one: longest wait', 's', Math.max(...waits))
    })
    await quiet.remove()
  }

  /** This must be the last load, because the proxy stays. */
  async https(): Promise<void> {
    await this.#server.useHttps()
    // The emulator translates the proxy's code once.
    await this.#server.upload('warm', FILE_BYTES / 8)
    await this.#server.download('warm')
    await delay(SETTLE_MS)
    await this.#measureUpload('upload by HTTPS', 'f')
    await this.#dropCache()
    await this.#measureBytes('download by HTTPS', () => this.#server.download('f'))
  }

  #add(name: string, unit: string, value: number, baseline?: Result['baseline']): void {
    this.results.push({ name, unit, value, ...(baseline && { baseline }) })
    console.error(`  ${name}: ${value.toFixed(2)} ${unit}`)
  }

  async #store(...paths: readonly string[]): Promise<void> {
    const missing = paths.filter((path) => !this.#files.has(path))
    for (const path of missing) {
      await this.#server.upload(path, FILE_BYTES)
      this.#files.add(path)
    }
    if (missing.length > 0) await delay(SETTLE_MS)
  }

  /** Drops the page cache, and brings back the programs that a command and a request need. */
  async #dropCache(): Promise<void> {
    await this.#server.run('sync; echo 1 >/proc/sys/vm/drop_caches')
    await this.#server.run('true')
    await this.#server.download('small')
    await delay(SETTLE_MS)
  }

  async #prepareCopy(): Promise<void> {
    await this.#store('a', 'b')
    await this.#server.run('rm -f /data/e; cat /data/a /data/b >/dev/null; sync')
    await delay(SETTLE_MS)
  }

  async #onSlowLink(measure: () => Promise<void>): Promise<void> {
    await this.#server.standby.limitInput(MEGABITS)
    await measure()
    await this.#server.standby.limitInput(undefined)
  }

  async #measureUpload(name: string, path: string): Promise<void> {
    const before = writtenBy(this.#server.standby)
    await this.#measureBytes(name, () => this.#server.upload(path, FILE_BYTES))
    this.#files.add(path)
    let written = 0
    for (const [pid, bytes] of writtenBy(this.#server.standby))
      written += bytes - (before.get(pid) ?? 0)
    this.#add(`${name}: written to the standby's disk`, 'per byte', written / FILE_BYTES)
  }

  /** @param transfer - moves one file, and returns its seconds if a client takes part */
  async #measureBytes(name: string, transfer: () => Promise<unknown>): Promise<void> {
    const before = sentBy(this.#server.active)
    const seconds = await transfer()
    await delay(SETTLE_MS)
    const sent = sentBy(this.#server.active) - before
    this.#add(`${name}: sent by the active host`, 'per byte', sent / FILE_BYTES)
    if (typeof seconds === 'number') this.#add(`${name}: rate`, 'MB/s', FILE_BYTES / seconds / 1e6)
  }

  async #measureWaits(name: string, script: string, bound?: Result['baseline']): Promise<void> {
    const { waits, workSeconds } = await this.#waits(this.#server, () => this.#server.run(script))
    this.#add(`${name}: longest wait`, 's', Math.max(...waits))
    this.#add(`${name}: median wait`, 's', median(waits))
    this.#add(`${name}: time`, 's', workSeconds, bound)
  }

  /** A standby that is dropped would shorten the waits, so that is an error. */
  async #waits(asked: FileServer, work: () => Promise<void>): Promise<Waits> {
    const measured = await asked.waitsDuring(work)
    this.requests.count += measured.waits.length
    this.requests.failures += measured.failures
    const { vm } = await this.#server.active.command('vm.show', { name: this.#init.name })
    if (!vm.isProtected) throw new Error(`the load has ended the protection: ${vm.message}`)
    await delay(SETTLE_MS)
    return measured
  }
}
