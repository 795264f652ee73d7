/**
 * Provides the packages as users have them: packed, installed outside the checkout, and run by the
 * oldest supported Node.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { runTool } from '../../test-support/system.ts'
import { pack, published } from './tarballs.ts'

/** The default time limit of a program. The programs are small. */
const PROGRAM_TIMEOUT_MS = 60_000

interface RunOptions {
  readonly cwd: string
  readonly env?: NodeJS.ProcessEnv
  readonly timeoutMs?: number
}

/** A temporary installation of all published packages. */
export class Installed {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'installed-'))
  /** The directory for programs that use the packages. */
  readonly programs: string = join(this.folder, 'programs')
  readonly #packages: string = join(this.folder, 'packages')
  readonly #oldest: string = join(this.folder, 'oldest')
  readonly modules: string = join(this.#packages, 'node_modules')
  readonly node: string = join(this.#oldest, 'node_modules/.bin/node')
  /** An environment whose PATH starts with the installed commands and the oldest Node. */
  readonly env: NodeJS.ProcessEnv = {
    ...process.env,
    PATH: [join(this.modules, '.bin'), dirname(this.node), process.env['PATH']].join(delimiter),
  }

  /**
   * Packs and installs all our packages, and the oldest Node.
   * @param others - further packages from the registry
   */
  install(others: readonly string[]): void {
    const tarballs = pack(published, this.folder)
    // Our packages are installed in one command, because none of them is in a registry yet.
    makePackage(this.#packages)
    const named = [...tarballs, ...others, '@types/node']
    const options = ['--prefer-offline', '--no-audit', '--no-fund']
    runTool('npm', ['install', ...options, ...named], this.#packages)
    this.link(['@types/node'], this.programs)
    installNode(oldestNode(), this.#oldest)
  }

  /** Makes these packages, and no other installed ones, resolvable for programs below `folder`. */
  link(packages: readonly string[], folder: string): void {
    for (const one of packages) {
      const link = join(folder, 'node_modules', one)
      mkdirSync(dirname(link), { recursive: true })
      symlinkSync(join(this.modules, one), link)
    }
  }

  /**
   * Runs a command, and then ends all processes that it started. Rejects with its output unless it
   * exits with 0.
   */
  async run(
    command: string,
    args: readonly string[],
    { cwd, env, timeoutMs = PROGRAM_TIMEOUT_MS }: RunOptions,
  ): Promise<void> {
    const child = spawn(command, args, {
      cwd,
      env: { ...this.env, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true, // A process group can be ended as a whole.
    })
    const end = (signal: NodeJS.Signals): void => {
      try {
        process.kill(-(child.pid ?? 0), signal)
      } catch {
        // The group has no processes left.
      }
    }
    const output = Promise.all([text(child.stdout), text(child.stderr)])
    const timeout = setTimeout(() => end('SIGKILL'), timeoutMs)
    const [code, signal] = (await once(child, 'exit')) as [number | null, string | null]
    end('SIGTERM')
    const printed = await output // This waits until the last process has exited.
    clearTimeout(timeout)
    if (code !== 0) throw new Error([...printed, `ended with ${code ?? signal}`].join('\n'))
  }

  remove(): void {
    rmSync(this.folder, { recursive: true })
  }
}

/** Installs a version of Node from the registry into a new directory, and returns its program. */
export function installNode(version: string, folder: string): string {
  makePackage(folder)
  runTool('pnpm', ['add', `node-linux-${process.arch}@${version}`], folder)
  return join(folder, 'node_modules/.bin/node')
}

function makePackage(folder: string): void {
  mkdirSync(folder)
  writeFileSync(join(folder, 'package.json'), '{"private":true}\n')
}

/** Returns the oldest Node version that the packages support. All must name the same one. */
export function oldestNode(): string {
  const promises = new Set(published.map(({ engines }) => engines.node))
  const [, version] = /^>=(\d+)$/.exec([...promises].join()) ?? []
  if (version === undefined) throw new Error(`packages differ in engines: ${[...promises].join()}`)
  return `${version}.0.0`
}
