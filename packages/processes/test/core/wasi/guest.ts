import assert from 'node:assert/strict'
import type { ProgramEvent, ProgramOutput } from '../../../src/core/program.ts'
import { type CallName, ERRNO, PARAMETERS, RIGHT } from '../../../src/core/wasi/abi.ts'
import { WasiHost, type WasiHostInit } from '../../../src/core/wasi/host.ts'
import type { HostState } from '../../../src/core/wasi/state.ts'

export const MEMORY_BYTES: number = 2 ** 20
export const LISTENER = 3
export const ROOT = 4
/** The addresses of a call's result, of one `iovec`, of paths and of data. */
export const RESULT = 0
const VECTOR = 64
const PATHS = 128
export const BUFFER = 16_384

/** Plays a program that makes WASI calls. Its clock starts at one second. */
export class Guest {
  readonly memory: Buffer = Buffer.alloc(MEMORY_BYTES)
  readonly outputs: ProgramOutput[] = []
  readonly host: WasiHost

  constructor(init: Partial<WasiHostInit> = {}, state?: HostState) {
    this.host = new WasiHost(
      {
        memory: () => this.memory,
        random: (target, blockIndex) => void target.fill(blockIndex),
        emit: (output) =>
          void this.outputs.push(
            output.type === 'data' ? { ...output, bytes: Buffer.from(output.bytes) } : output,
          ),
      },
      {
        files: [],
        args: [],
        env: [],
        startMs: 1000,
        listens: true,
        memoryBytesMax: 64 * MEMORY_BYTES,
        ...init,
      },
      state,
    )
  }

  get result(): number {
    return this.memory.readUInt32LE(RESULT)
  }

  /** Returns the name of the errno, or `wait`. A text is passed as its address and length. */
  call(name: CallName, ...args: readonly (number | string)[]): string {
    let end = PATHS
    const numbers = args.flatMap((value) => {
      if (typeof value === 'number') return value
      const length = this.memory.write(value, end)
      end += length
      return [end - length, length]
    })
    assert.equal(numbers.length, PARAMETERS[name].length)
    const errno = this.host.call(
      name,
      numbers.map((value, at) => (PARAMETERS[name][at] === 'I' ? BigInt(value) : value)),
    )
    return Object.entries(ERRNO).find(([, value]) => value === errno)?.[0] ?? 'wait'
  }

  /** Makes a call that must succeed, and returns its result. */
  must(name: CallName, ...args: readonly (number | string)[]): number {
    assert.equal(this.call(name, ...args), 'success')
    return this.result
  }

  apply(event: ProgramEvent, atMs = 1000): void {
    this.host.apply({ ...event, atMs })
  }

  /** Returns the arguments for one buffer, with a text or of a size. */
  vector(content: string | number): [number, number] {
    this.memory.writeUInt32LE(BUFFER, VECTOR)
    this.memory.writeUInt32LE(
      typeof content === 'number' ? content : this.memory.write(content, BUFFER),
      VECTOR + 4,
    )
    return [VECTOR, 1]
  }

  text(size: number): string {
    return this.memory.toString('utf8', BUFFER, BUFFER + size)
  }

  open(path: string, init: { how?: number; rights?: number; flags?: number } = {}): number {
    const { how = 0, rights = RIGHT.all, flags = 0 } = init
    return this.must('path_open', ROOT, 1, path, how, rights, rights, flags, RESULT)
  }

  /** Returns the text, or the errno in angle brackets. */
  read(fd: number, size = 100): string {
    const errno = this.call('fd_read', fd, ...this.vector(size), RESULT)
    return errno === 'success' ? this.text(this.result) : `<${errno}>`
  }

  /** Returns the written size, or the errno. */
  write(fd: number, content: string | number): number | string {
    const errno = this.call('fd_write', fd, ...this.vector(content), RESULT)
    return errno === 'success' ? this.result : errno
  }

  /** Connects a stream, and returns the descriptor that accepting it gives. */
  accept(stream: number, flags = 0): number {
    this.apply({ type: 'connect', stream })
    return this.must('sock_accept', LISTENER, flags, RESULT)
  }

  feed(stream: number, text: string): void {
    this.apply({ type: 'data', stream, bytes: Buffer.from(text) })
  }
}
