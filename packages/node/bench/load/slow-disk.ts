import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runCompiler } from '@mycelium/test-support/compiler'

const SLOW_DISK = { bytesPerSecond: 10e6, syncSeconds: 0.03 } as const

/** The layout of `struct control` in `slow-disk.c`. */
const [WRITTEN_AT, SYNCS_AT, FOLDER_AT, CONTROL_BYTES] = [16, 24, 32, 32 + 1_024]

/** Controls `slow-disk.c`, which slows down a directory for the processes that have loaded it. */
export class SlowDisk {
  readonly #controlPath: string

  private constructor(controlPath: string) {
    this.#controlPath = controlPath
  }

  /** Builds the library in `folder`, and preloads it into all processes that start from now on. */
  static async preload(folder: string): Promise<SlowDisk> {
    const [library, controlPath] = [join(folder, 'slow-disk.so'), join(folder, 'control')]
    const source = join(import.meta.dirname, 'slow-disk.c')
    await runCompiler('gcc', ['-O2', '-Wall', '-shared', '-fPIC', source, '-o', library])
    writeFileSync(controlPath, Buffer.alloc(CONTROL_BYTES), { mode: 0o600 })
    Object.assign(process.env, { LD_PRELOAD: library, SLOW_DISK_CONTROL: controlPath })
    return new SlowDisk(controlPath)
  }

  /** Makes the files below `folder` slow, or none if it is empty, and resets the counts. */
  setFolder(folder: string): void {
    const control = Buffer.alloc(CONTROL_BYTES)
    control.writeDoubleLE(SLOW_DISK.bytesPerSecond, 0)
    control.writeDoubleLE(SLOW_DISK.syncSeconds, 8)
    control.write(folder, FOLDER_AT)
    // The file is mapped, so it must not be truncated.
    writeFileSync(this.#controlPath, control, { flag: 'r+' })
  }

  counts(): { readonly writtenBytes: number; readonly syncs: number } {
    const control = readFileSync(this.#controlPath)
    return { writtenBytes: control.readDoubleLE(WRITTEN_AT), syncs: control.readDoubleLE(SYNCS_AT) }
  }
}
