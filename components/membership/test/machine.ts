/** A node with a real identity and fabric, and the command line of membership. */
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { json } from 'node:stream/consumers'
import { privateKeyFromRaw } from '@libp2p/crypto/keys'
import { type Act, codeOf, NODE_COMMANDS, type NodeCommands, type Paths } from '@mycelium/component'
import { type CommandContext, createOutput, type LocalNode, pathsOf } from '@mycelium/component/cli'
import { createFabric, createSystemClock, createSystemRandom, lazyTls } from '@mycelium/fabric'
import { messageOf } from '@mycelium/interface/errors'
import { Command } from 'commander'
import { onTestFinished } from 'vitest'
import { membershipComponent } from '../src/component/index.ts'
import {
  JoinCodes,
  joinNetwork,
  MEMBERSHIP_HANDLERS,
  type MembershipExecutor,
  type NodeParts,
  openNodeParts,
  restoreIdentity,
} from '../src/index.ts'

const LISTEN = ['/ip4/127.0.0.1/tcp/0']
const logger = { log: (): void => {} }
const LOCAL_NODE: Partial<LocalNode> = {
  ignoredConfig: async () => [],
  configOf: async () => ({ listen: LISTEN }),
}

export class Machine {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'mycelium-membership-'))
  readonly options = { dataDir: join(this.folder, 'data'), configDir: this.folder }
  readonly paths: Paths = pathsOf(this.options)
  /** The answers of the daemon's other parts, by command. */
  readonly answers: Record<string, () => unknown> = {}
  /** What the daemon's components add to the handlers. */
  readonly hooks: Partial<MembershipExecutor> = {}
  readonly #ends = new AsyncDisposableStack()
  #daemon: MembershipExecutor | undefined

  constructor() {
    this.#ends.defer(() => rmSync(this.folder, { recursive: true }))
    onTestFinished(() => this.#ends.disposeAsync())
  }

  /** Runs a command line without a terminal. */
  async run(line: string): Promise<{ exitCode: number; stdout: string; stderr: string }> {
    const { context, ended } = await this.createContext()
    const act: Act =
      (action) =>
      async (...given) => {
        const options = { ...(given.at(-2) as object), ...this.options }
        ended.exitCode = await action(options as never, context)
      }
    const program = new Command('mycelium').exitOverride()
    membershipComponent.cli?.(program, act)
    await program.parseAsync(line.split(' '), { from: 'user' })
    return ended
  }

  /** Runs a command line, and returns its standard output. */
  async say(line: string): Promise<string> {
    return (await this.run(line)).stdout.trim()
  }

  async createContext() {
    const ended = { exitCode: 0, stdout: '', stderr: '' }
    const streamOf = (name: 'stdout' | 'stderr') => ({
      write: (text: string) => (ended[name] += text),
    })
    const output = await createOutput(
      { stdout: streamOf('stdout'), stderr: streamOf('stderr') },
      {
        ...{ format: 'table', terminals: { stdout: false, stderr: false } },
        ...{ typed: (text: string) => text, names: new Map() },
      },
    )
    const context: CommandContext = {
      ...output,
      signal: new AbortController().signal,
      offline: (name, input) => this.call(name, input),
      localNode: async () => LOCAL_NODE as LocalNode,
    }
    return { context, ended }
  }

  /** Runs a command in the daemon, or else opens the identity for it. */
  async call(name: string, given: unknown = {}): Promise<unknown> {
    if (this.answers[name]) return await this.answers[name]()
    const input = NODE_COMMANDS[name as keyof NodeCommands].input.parse(given) as never
    if (name === 'identity.restore') await restoreIdentity(this.paths, input)
    const handled = name === 'identity.restore' ? 'identity.show' : name
    const handler = MEMBERSHIP_HANDLERS[handled as keyof typeof MEMBERSHIP_HANDLERS]
    if (this.#daemon) return await handler({ ...this.#daemon, ...this.hooks }, input)
    await using parts = await this.#open()
    const join = (token: string) => joinNetwork(parts, token)
    const rejoin = (token: string) => joinNetwork(parts, token, { isRejoin: true })
    return await handler({ ...executorOf(parts), join, rejoin, ...this.hooks }, input)
  }

  /** Starts what stands in for the daemon, and returns its port. */
  async start(): Promise<number> {
    const parts = this.#ends.use(await this.#open())
    const { membership } = parts
    const deps = { clock: createSystemClock(), random: createSystemRandom(), logger }
    const codes = this.#ends.use(new JoinCodes({ ...deps, parts, listen: LISTEN }))
    const fabric = createFabric(deps, {
      privateKey: privateKeyFromRaw(membership.nodePrivateKey()),
      connectionEncrypters: [membership.secure(lazyTls()), codes.encrypter],
      services: { membership: membership.service },
      listen: LISTEN,
    })
    await this.#ends.use(fabric).start()
    this.#daemon = {
      ...executorOf(parts),
      tokenAddresses: () => fabric.addresses,
      createCode: (init) => codes.create(init, fabric),
    }
    await this.#serve()
    return Number(/tcp\/(\d+)/.exec(fabric.addresses.join())?.[1])
  }

  #open(): Promise<NodeParts> {
    const config = { keyPassphraseFile: '', auditMebibytes: 16 }
    return openNodeParts({ logger }, { paths: this.paths, config })
  }

  async #serve(): Promise<void> {
    const server = createServer((request, response) => {
      const name = request.url?.replace('/v1/commands/', '') ?? ''
      json(request)
        .then((input) => this.call(name, input))
        .then(
          (result) => response.end(JSON.stringify(result)),
          (cause: unknown) => {
            const error = { code: codeOf(cause), message: messageOf(cause), causes: [] }
            response.writeHead(500).end(JSON.stringify({ error }))
          },
        )
    })
    mkdirSync(dirname(this.paths.socket), { recursive: true })
    await once(server.listen(this.paths.socket), 'listening')
    this.#ends.defer(() => server.close().closeAllConnections())
  }
}

function executorOf(parts: NodeParts): MembershipExecutor {
  return {
    parts,
    composition: () => ({ components: [] }),
    forgetSettings: async () => {},
    tokenAddresses: () => [],
  }
}

/** Returns the machine that has created a network. It does not run yet. */
export async function createFounder(): Promise<Machine> {
  const founder = new Machine()
  await founder.say('init --name garden')
  return founder
}
