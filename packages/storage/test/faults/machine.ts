import assert from 'node:assert/strict'
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readdirSync } from 'node:fs'
import { chmod, open, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import type { NodeId } from '@mycelium/interface'
import { BLOCK_BYTES } from '../../src/constants.ts'
import type { EngineSetup, Orders } from './programs/engine.ts'
import { kill, makeExt4, NODE, ROOT, run, until } from './tools.ts'

const DISK_BYTES = 96 * 2 ** 20
/** With a shorter time, a busy machine seldom gets onto the native path. */
export const SLOW_MS = 2_000

/** An engine with its own disk and address. Faults are injected only from outside. */
export class Machine {
  readonly name: NodeId
  /** The image file of the file system that holds its replicas. */
  readonly disk: string
  /** The mount point of that file system. */
  readonly copies: string
  readonly #setup: EngineSetup
  readonly #note: (line: string) => void
  #process: ChildProcess | undefined
  #boots = 0

  constructor(setup: EngineSetup, note: (line: string) => void) {
    this.#setup = setup
    this.#note = (line) => note(`${this.name}: ${line}`)
    this.name = setup.engine.self
    this.disk = join(ROOT, `${this.name}.disk`)
    this.copies = join(setup.engine.folder, 'copies')
    mkdirSync(this.copies, { recursive: true, mode: 0o700 })
  }

  async format(): Promise<void> {
    await rm(this.disk, { force: true })
    await makeExt4(this.disk, DISK_BYTES)
  }

  async mount(): Promise<void> {
    await run(['mount', '-t', 'ext4', '-o', 'loop', this.disk, this.copies])
    await chmod(this.copies, 0o700)
  }

  /**
   * Retries the unmount, because an io_uring's files are closed some time after their process ends.
   */
  async unmount(): Promise<void> {
    await until(() =>
      run(['umount', this.copies]).then(
        () => true,
        () => false,
      ),
    )
    this.#boots++
  }

  async start({
    slowMs = SLOW_MS,
    prefix = [],
  }: { slowMs?: number; prefix?: readonly string[] } = {}): Promise<void> {
    const [program, ...args] = [...prefix, ...NODE, join(import.meta.dirname, 'programs/engine.ts')]
    const child = (this.#process = spawn(program, args, {
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    }))
    createInterface(child.stderr!).on('line', this.#note)
    child.on('close', (code, signal) =>
      assert(this.#process !== child, `${this.name} ended with ${code ?? signal}`),
    )
    child.send({
      ...this.#setup,
      engine: { ...this.#setup.engine, slowMs, boot: `boot${this.#boots}` },
    })
    await once(child, 'message')
    this.#note('started')
  }

  /** Sends a command to the engine. Only one may be pending at a time. */
  async order<Name extends keyof Orders>(
    name: Name,
    ...args: Parameters<Orders[Name]>
  ): Promise<Awaited<ReturnType<Orders[Name]>>> {
    if (name !== 'look' && name !== 'listSnapshots') this.#note(name)
    this.#process!.send([name, ...args])
    const [{ result }] = (await once(this.#process!, 'message')) as [
      { result: Awaited<ReturnType<Orders[Name]>> },
    ]
    return result
  }

  async kill(): Promise<void> {
    const child = this.#process
    this.#process = undefined
    this.#note('killed')
    await kill(child)
  }

  setFrozen(isFrozen: boolean): void {
    this.#note(isFrozen ? 'frozen' : 'continued')
    this.#process?.kill(isFrozen ? 'SIGSTOP' : 'SIGCONT')
  }

  /**
   * Shuts the file system down: it writes nothing more, not even its journal, and returns errors.
   */
  async failDisk(): Promise<void> {
    await run(['xfs_io', '-x', '-c', 'shutdown', this.copies])
  }

  /** Cuts the power, which loses unflushed data. The machine stays off until `start`. */
  async losePower(): Promise<void> {
    await this.kill()
    await this.failDisk()
    await this.unmount()
    await this.mount()
  }

  /** Silently drops the packets to or from its replicas. */
  async drop(way: 'requests' | 'replies'): Promise<void> {
    const field = way === 'requests' ? 'daddr' : 'saddr'
    const match = `ip ${field} ${this.#setup.channels.listen?.host}`
    const chain = `chain cut { type filter hook input priority 0; ${match} drop; }`
    await run(['nft', `table ip cut_${this.name} { ${chain}; }`])
  }

  async reconnect(): Promise<void> {
    await run(['nft', `delete table ip cut_${this.name}`])
  }

  async fill(): Promise<void> {
    const filling = run(['fallocate', '-l', `${DISK_BYTES}`, join(this.copies, 'filler')])
    await assert.rejects(filling) // ext4 keeps what it could allocate
  }

  async makeRoom(): Promise<void> {
    await rm(join(this.copies, 'filler'))
  }

  imageOf(id: string): string {
    const name = readdirSync(this.copies).find((one) => one.startsWith(`${id}.`))
    return join(this.copies, name!, 'image')
  }

  /** Flips one bit in every `stride`th block that holds data, starting at block `first`. */
  async flipBits(id: string, { first, stride }: { first: number; stride: number }): Promise<void> {
    const file = await open(this.imageOf(id), 'r+')
    const image = await file.readFile()
    const zeroes = Buffer.alloc(BLOCK_BYTES)
    for (let block = first; block * BLOCK_BYTES < image.length; block += stride) {
      const offset = block * BLOCK_BYTES
      if (zeroes.equals(image.subarray(offset, offset + BLOCK_BYTES))) continue
      const at = offset + (block % BLOCK_BYTES)
      await file.write(Uint8Array.of(image[at]! ^ (1 << (block % 8))), 0, 1, at)
    }
    await file.sync()
    await file.close()
  }
}
