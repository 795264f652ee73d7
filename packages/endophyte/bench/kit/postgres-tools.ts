/** Runs PostgreSQL's client tools for benchmarks. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'

export interface PostgresToolsInit {
  /** The command prefix that enters the namespace from which the database is reachable. */
  readonly prefix: readonly string[]
  readonly host: string
}

/** A running PostgreSQL tool. */
export interface RunningTool {
  /** Resolves with its output. Rejects unless its exit code is 0. */
  readonly ended: Promise<string>
  /** Resolves at the next line of its standard error that matches; rejects when there is none. */
  nextLine(pattern: RegExp): Promise<void>
  kill(signal: NodeJS.Signals): void
}

/**
 * The distribution's pgbench and pg_amcheck. They are only unpacked, because installing them would
 * start a server.
 */
export class PostgresTools implements Disposable {
  /** A temporary directory that is removed on disposal. */
  readonly folder: string = mkdtempSync(join(tmpdir(), 'postgres-tools-'))
  readonly #programs: string
  readonly #init: PostgresToolsInit

  /** @throws {Error} if the packages cannot be downloaded */
  constructor(init: PostgresToolsInit) {
    this.#init = init
    const tree = join(this.folder, 'tree')
    mkdirSync(tree)
    const about = execFileSync('apt-cache', ['show', 'postgresql'], { encoding: 'utf8' })
    const version = /^Depends: postgresql-(\d+)/m.exec(about)?.[1] ?? ''
    const packages = [`postgresql-${version}`, `postgresql-client-${version}`, 'libpq5']
    const options = { cwd: this.folder, stdio: 'ignore' } as const
    execFileSync('apt-get', ['download', ...packages], options)
    for (const name of readdirSync(this.folder)) {
      if (name.endsWith('.deb')) execFileSync('dpkg-deb', ['--extract', name, tree], options)
    }
    this.#programs = join(tree, 'usr/lib/postgresql', version, 'bin')
  }

  /** Starts a tool, which connects as the user `postgres`. */
  start(name: 'pgbench' | 'pg_amcheck', args: readonly string[]): RunningTool {
    const { prefix, host } = this.#init
    const [command = '', ...rest] = [...prefix, join(this.#programs, name), ...args]
    const libraries = join(this.folder, 'tree/usr/lib')
    const folders = readdirSync(libraries).map((folder) => join(libraries, folder))
    const env = { PGHOST: host, PGUSER: 'postgres', LD_LIBRARY_PATH: folders.join(':') }
    const tool = spawn(command, rest, {
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, ...env },
    })
    let output = ''
    let complaint = ''
    tool.stdout.setEncoding('utf8').on('data', (text: string) => (output += text))
    const lines = createInterface({ input: tool.stderr })
    lines.on('line', (line) => (complaint = line))
    const ended = once(tool, 'close').then(([code]) => {
      if (code === 0) return output
      throw new Error(`${name} ended with ${code}: ${complaint}`)
    })
    ended.catch(() => {}) // A caller that waits for a line sees the failure first.
    return {
      ended,
      nextLine: async (pattern) => {
        const matched = new Promise<void>((resolve) => {
          const look = (line: string): void => {
            if (!pattern.test(line)) return
            lines.off('line', look)
            resolve()
          }
          lines.on('line', look)
        })
        const over = ended.then(() => Promise.reject(new Error(`${name} has ended`)))
        await Promise.race([matched, over])
      },
      kill: (signal) => void tool.kill(signal),
    }
  }

  async run(name: 'pgbench' | 'pg_amcheck', args: readonly string[]): Promise<string> {
    return await this.start(name, args).ended
  }

  [Symbol.dispose](): void {
    rmSync(this.folder, { recursive: true, force: true })
  }
}
