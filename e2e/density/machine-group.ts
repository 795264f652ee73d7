/**
 * A cgroup of either version that limits the memory of one simulated machine. Its processes also
 * share CPU time among themselves, as those of the service do on a real machine.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { prefixOfGroup } from '@mycelium/drills/testing'
import { findCpuGroup } from '@mycelium/interface/cpu-group'
import { vi } from 'vitest'

const PREFIX = 'mycelium-density-'
const MEBIBYTE = 2 ** 20

const textOf = (path: string): string => (existsSync(path) ? readFileSync(path, 'utf8') : '')

export class MachineGroup implements AsyncDisposable {
  readonly #folder: string
  /** Version 1 has another hierarchy for CPU time. */
  readonly #folders: readonly string[]
  readonly #isFirstVersion: boolean

  constructor(parent: string, mebibytes: number) {
    this.#folder = mkdtempSync(join(parent, PREFIX))
    this.#isFirstVersion = existsSync(join(this.#folder, 'memory.limit_in_bytes'))
    const cpu = findCpuGroup()
    const others = cpu?.version === 1 ? [mkdtempSync(join(cpu.folder, PREFIX))] : []
    this.#folders = [this.#folder, ...others]
    for (const [path, value] of this.#limitsOf(mebibytes)) writeFileSync(path, value)
  }

  raiseLimit(mebibytes: number): void {
    // In version 1, the limit with swap may never be below the one without.
    for (const [path, value] of this.#limitsOf(mebibytes).toReversed()) writeFileSync(path, value)
  }

  /** A wrapper command that runs a program in the group. */
  get prefix(): readonly string[] {
    return this.#folders.flatMap(prefixOfGroup)
  }

  /** What its processes use, without the page cache. */
  get usedMebibytes(): number {
    const [usage, total] = this.#isFirstVersion
      ? ['memory.usage_in_bytes', 'total_']
      : ['memory.current', '']
    const cache = ['active', 'inactive'].map((list) =>
      this.#figure('memory.stat', `${total}${list}_file`),
    )
    const bytes = cache.reduce((left, one) => left - one, Number(textOf(join(this.#folder, usage))))
    return Math.round(bytes / MEBIBYTE)
  }

  /** How many of its processes the OOM killer has killed. */
  get killCount(): number {
    return this.#figure(this.#isFirstVersion ? 'memory.oom_control' : 'memory.events', 'oom_kill')
  }

  /** Starts a program in the group that holds this much memory until the result is disposed of. */
  async hold(mebibytes: number): Promise<AsyncDisposable> {
    const script = `globalThis.held = Buffer.alloc(${mebibytes * MEBIBYTE}, 1)
      console.log('filled')
      process.stdin.resume()`
    const [program = '', ...args] = [...this.prefix, process.execPath, '--eval', script]
    const child = spawn(program, args, { stdio: ['pipe', 'pipe', 'inherit'] })
    const exited = once(child, 'exit')
    await Promise.race([once(child.stdout, 'data'), exited])
    return {
      [Symbol.asyncDispose]: async () => {
        child.stdin.end()
        await exited
      },
    }
  }

  /** Removes the group, once its processes have ended. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const folder of this.#folders) {
      await vi.waitFor(() => removeGroup(folder), { timeout: 60_000, interval: 200 })
    }
  }

  #limitsOf(mebibytes: number): (readonly [path: string, value: string])[] {
    const bytes = `${mebibytes * MEBIBYTE}`
    const limits = this.#isFirstVersion
      ? { 'memory.limit_in_bytes': bytes, 'memory.memsw.limit_in_bytes': bytes }
      : { 'memory.max': bytes, 'memory.swap.max': '0' }
    const all = Object.entries(limits).map(
      ([file, value]) => [join(this.#folder, file), value] as const,
    )
    // A kernel without swap lacks the second file.
    return all.filter(([path]) => existsSync(path))
  }

  #figure(file: string, name: string): number {
    return Number(new RegExp(`^${name} (\\d+)$`, 'm').exec(textOf(join(this.#folder, file)))?.[1])
  }
}

/** A host process may have made groups below it for the vCPUs. */
function removeGroup(folder: string): void {
  for (const entry of readdirSync(folder, { withFileTypes: true })) {
    if (entry.isDirectory()) removeGroup(join(folder, entry.name))
  }
  rmdirSync(folder)
}
