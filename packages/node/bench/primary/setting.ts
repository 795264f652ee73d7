/** Checks the machine's prerequisites for the shared state benchmarks. */
import { mkdtempSync, rmSync, statfsSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { EXIT_MACHINE_LACKS } from '@mycelium/test-support/system'
import { MachineLacksError } from './contender.ts'
import { type EtcdProgram, findEtcd } from './etcd-program.ts'

/** The statfs(2) types of in-memory file systems. */
const IN_MEMORY: readonly number[] = [0x0102_1994, 0x8584_58f6]

/** Creates a temporary directory on a disk. Disposing removes it with its contents. */
export function createDiskFolder(): Disposable & { readonly path: string } {
  if (IN_MEMORY.includes(statfsSync(tmpdir()).type)) {
    throw new Error(`${tmpdir()} is in memory: set TMPDIR to a folder on a disk`)
  }
  const path = mkdtempSync(join(tmpdir(), 'mycelium-bench-'))
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) }
}

/** Finds etcd, or exits with code 3. */
export function findProgram(): EtcdProgram {
  try {
    return findEtcd()
  } catch (error) {
    if (error instanceof MachineLacksError) end(error.message, EXIT_MACHINE_LACKS)
    throw error
  }
}

export function end(message: string, exitCode: number): never {
  console.error(`bench: ${message.replaceAll(/\s*\n\s*/g, ' ')}`)
  process.exit(exitCode)
}
