/** Runs tables of user errors against a set of test nodes. */
import { readFileSync } from 'node:fs'
import { createServer, type Server } from 'node:net'
import { EXIT_USAGE } from '@mycelium/component'
import { expect, it } from 'vitest'
import { must, mycelium, Place } from './commands-kit.ts'

export const STRANGER = '12D3KooWCw3DKrJ24qA1mK5CzNvu9eRiGyddxiS338uTArUcM9Fs'
export const OFFLINE: readonly string[] = ['--address', '/ip4/127.0.0.1/tcp/1']

export interface Case {
  readonly name: string
  readonly args: () => string[] | Promise<string[]>
  readonly exitCode: number
  readonly code: string
  /** The whole message, or a pattern that it must match. */
  readonly message: string | RegExp
}

type Row = readonly [Case['name'], Case['args'], Case['message']]

export function table(exitCode: number, code: string, rows: readonly Row[]): Case[] {
  return rows.map(([name, args, message]) => ({ name, args, exitCode, code, message }))
}

export const usage = (...rows: Row[]): Case[] => table(EXIT_USAGE, 'ERR_NODE_USAGE', rows)

/**
 * The nodes that the error tables use:
 * - `up` is a member whose daemon runs;
 * - `down` is a member whose daemon does not;
 * - `other` belongs to another network;
 * - `hypha` is a running member that is not an authority;
 * - `damaged` is for tests that corrupt its files.
 */
export class Nodes extends Place {
  readonly #tokens: string[] = []
  readonly #inUse: Server = createServer()

  async begin(): Promise<void> {
    for (const name of ['up', 'down', 'other', 'damaged']) {
      await must('init', '--name', name, ...this.at(name))
    }
    await this.start('up')
    const token = await this.token('up', '--type', 'hypha')
    await must('join', ...this.at('hypha'), ...this.tokenFrom(token))
    await this.start('hypha')
    this.#inUse.listen(0, '127.0.0.1')
    await new Promise((resolve) => this.#inUse.once('listening', resolve))
  }

  /** A loopback port on which another server is listening. */
  get portInUse(): number {
    return (this.#inUse.address() as { readonly port: number }).port
  }

  at(name: string): string[] {
    return ['--data-dir', this.path(name)]
  }

  tokenFrom(text: string): string[] {
    return ['--token-file', this.put('token', text)]
  }

  passphrase(text = 'long enough'): string[] {
    return ['--passphrase-file', this.put('passphrase', text)]
  }

  /** Creates a token on a node. Later checks fail if any output contains it. */
  async token(name: string, ...options: readonly string[]): Promise<string> {
    const text = (await must('token', 'create', ...this.at(name), ...options)).trim()
    this.#tokens.push(text)
    return text
  }

  async idOf(name: string): Promise<string> {
    const text = await must('identity', 'show', ...this.at(name), '-o', 'json')
    return (JSON.parse(text) as { readonly node: string }).node
  }

  /** Runs a case with `-o json`, and checks that the error line and the JSON object agree. */
  async check({ args, exitCode, code, message }: Omit<Case, 'name'>): Promise<void> {
    const outcome = await mycelium('-o', 'json', ...(await args()))
    for (const secret of this.#tokens) {
      expect(`${outcome.stdout}${outcome.stderr}`.includes(secret)).toBe(false)
    }
    const said = /^mycelium: (.*)\n$/.exec(outcome.stderr)?.[1]
    // Suggested commands include the data directory, which differs in each run.
    const plain = said?.replaceAll(/(?<=mycelium) --data-dir \S+(?= [a-z])/g, '')
    expect(plain, outcome.stderr).toMatch(message)
    if (typeof message === 'string') expect(plain).toBe(message)
    expect(outcome.exitCode).toBe(exitCode)
    expect(JSON.parse(outcome.stdout)).toEqual({
      schema: 'mycelium.error/1',
      ok: false,
      error: { code, message: said, remedy: /To do: (.*)$/.exec(said ?? '')?.[1] },
    })
  }

  run(cases: readonly Case[]): void {
    it.each(cases)('$name', (one) => this.check(one))
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    this.#inUse.close()
    await super[Symbol.asyncDispose]()
  }
}

/** Flips a bit in the middle of a file's content. Doing so twice restores it. */
export function damaged(path: string): Uint8Array {
  const bytes = readFileSync(path)
  const middle = bytes.length >> 1
  bytes.writeUInt8(bytes.readUInt8(middle) ^ 1, middle)
  return bytes
}
