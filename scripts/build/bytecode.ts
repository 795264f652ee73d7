/** Collects the bytecode of what a command and a daemon run first, by running the built program. */
import { execFileSync, spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { PARTS_FOLDER } from '../../packages/node/src/packed/format.ts'

const KEEPER = ['--import', new URL('keep-bytecode.ts', import.meta.url).href]
/** An empty PATH hides QEMU, which a daemon would probe. */
const ENVIRONMENT = { PATH: '' }

const at = (folder: string): string[] => ['--data-dir', folder, '--config-dir', folder]

/** Returns the bytecode entries for the pack of the program in `dist`, by name. */
export async function collectBytecode(dist: string): Promise<ReadonlyMap<string, Buffer>> {
  const bin = join(dist, 'bin.js')
  runCommand(bin)
  // A build may have no loopback. The daemon then compiles its code from source.
  await runDaemon(bin).catch((error: unknown) => {
    console.warn(`warning: the daemon gets no complete bytecode: ${String(error)}`)
  })
  const cwd = join(dist, PARTS_FOLDER)
  const names = globSync('*.bytecode', { cwd }).toSorted()
  return new Map(names.map((name) => [name, readFileSync(join(cwd, name))]))
}

/** Runs a command that calls a daemon, without a daemon. */
function runCommand(bin: string): void {
  const args = [...KEEPER, bin, 'nodes', ...at('/dev/null/none'), '-o', 'json']
  const { stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', env: {} })
  if (!stdout.includes('mycelium.error/1')) throw new Error(`the command does not run: ${stderr}`)
}

/** Runs the daemon of a new network on loopback until it is ready. */
async function runDaemon(bin: string): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'mycelium-'))
  const type = (...words: readonly string[]): void => {
    const args = [bin, ...words, ...at(folder)]
    execFileSync(process.execPath, args, { env: ENVIRONMENT, stdio: 'pipe' })
  }
  try {
    type('init', '--name', 'build')
    const up = [...KEEPER, bin, 'up', '--listen', '/ip4/127.0.0.1/tcp/0', ...at(folder)]
    const daemon = spawn(process.execPath, up, { stdio: 'ignore', env: ENVIRONMENT })
    const exited = once(daemon, 'exit')
    try {
      type('status', '--wait')
    } finally {
      daemon.kill('SIGTERM')
      await exited
    }
  } finally {
    rmSync(folder, { recursive: true })
  }
}
