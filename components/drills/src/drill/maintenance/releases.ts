/** Makes the releases of a drill from the running program. */
import { existsSync } from 'node:fs'
import { cp, readFile, realpath, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { CliProcess } from '../cli-process.ts'
import type { DrillLanDeps } from '../project/lan.ts'
import type { Machines } from './machines.ts'

/** What a bad release does in place of running a daemon. */
const FAULTS = {
  crash: 'process.exit(1)',
  hang: 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0)',
} as const

export type ReleaseFault = keyof typeof FAULTS

export interface Release {
  readonly version: string
  readonly path: string
  /** For a bad release, a file with a line for each start of it: the path of the program. */
  readonly startsPath: string
}

/** Packs releases with rising versions, signed by a key that all machines trust. */
export class Releases {
  readonly #machines: Machines
  readonly #folder: string
  readonly #signal: AbortSignal
  readonly #keyPath: string
  #count = 0

  constructor(machines: Machines, { folder, signal }: DrillLanDeps) {
    this.#signal = signal
    this.#machines = machines
    this.#folder = folder
    this.#keyPath = join(folder, 'release.key')
  }

  async pack(fault?: ReleaseFault): Promise<Release> {
    const [node] = this.#machines.nodes
    if (this.#count++ === 0) await this.#trustNewKey()
    const running = await node.command('status', {})
    const version = `${Number.parseInt(running.version, 10) + 1}.0.${this.#count}`
    const base = join(this.#folder, `release-${version}`)
    const release = { version, path: `${base}.tar`, startsPath: `${base}.starts` }
    if (fault) await copyWithFault(base, fault, release.startsPath)
    const options = ['--key', this.#keyPath, '--as', version, ...(fault ? ['--from', base] : [])]
    await this.#release(['pack', release.path, ...options])
    return release
  }

  async #trustNewKey(): Promise<void> {
    const { nodes } = this.#machines
    const said = await this.#release(['key', this.#keyPath, '-o', 'json'])
    const { publicKey } = JSON.parse(said) as { readonly publicKey: string }
    // The machines of a drill share their configuration directory.
    await nodes[0].type(['release', 'trust', publicKey])
  }

  /** Runs a subcommand of `mycelium release` that needs no node. */
  async #release(args: readonly string[]): Promise<string> {
    return await new CliProcess({ prefix: [], args: ['release', ...args] }).result(this.#signal)
  }
}

/** Copies the running program to `folder`. The copy passes its self-check, and fails its try. */
async function copyWithFault(folder: string, fault: ReleaseFault, startsPath: string) {
  const own = dirname(dirname(await realpath(process.argv[1] ?? '')))
  const { files } = JSON.parse(await readFile(join(own, 'package.json'), 'utf8')) as {
    readonly files: readonly string[]
  }
  for (const name of ['package.json', ...files].filter((one) => existsSync(join(own, one))))
    await cp(join(own, name), join(folder, name), { recursive: true })
  const entry = join(folder, 'dist', 'bin.js')
  const [shebang, ...lines] = (await readFile(entry, 'utf8')).split('\n')
  const added = `if (process.argv.includes('internal')) {
    process.getBuiltinModule('node:fs')
      .appendFileSync(${JSON.stringify(startsPath)}, process.argv[1] + '\\n');
    ${FAULTS[fault]};
  }`
  await writeFile(entry, [shebang, added, ...lines].join('\n'))
  await writeFile(startsPath, '')
}
