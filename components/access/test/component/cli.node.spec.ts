/** The command line of this component, on a test network with the system's clock. */
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { codeOf, type RemoteCaller, type ServeCommands } from '@mycelium/component'
import type { Act, CommandContext } from '@mycelium/component/cli'
import { createTestNetwork } from '@mycelium/component/testing'
import { messageOf } from '@mycelium/interface/errors'
import { Command } from 'commander'
import { expect, it, onTestFinished, vi } from 'vitest'
import { addAccess } from '../../src/component/cli.ts'
import { accessWith, contextOf } from './access-kit.ts'

/** Runs a command line with these further options, and returns what it has printed. */
async function run(line: string, more: object): Promise<string> {
  const printed: string[] = []
  const context: Partial<CommandContext> = {
    signal: new AbortController().signal,
    typed: (text) => text,
    progress: (text) => void printed.push(text),
    result: (_, __, lines) => void printed.push(...lines()),
  }
  const act: Act =
    (action) =>
    async (...given) =>
      void (await action({ ...(given.at(-2) as object), ...more } as never, context as never))
  const program = new Command()
  addAccess(program, act)
  await program.parseAsync(line.split(' '), { from: 'user' })
  return printed.join('\n')
}

/** Starts one node, and gives it the routes that a daemon has on its socket and its listener. */
async function open() {
  const answer = async (
    asked: IncomingMessage,
    response: ServerResponse,
    authenticate?: () => Promise<{ readonly caller: RemoteCaller }>,
  ): Promise<void> => {
    try {
      const [name, options] = [asked.url!.split('/').at(-1)!, await authenticate?.()]
      response.end(JSON.stringify(await node.call(name, (await json(asked)) as object, options)))
    } catch (cause) {
      const error = { code: codeOf(cause), message: messageOf(cause) }
      response.writeHead(400).end(JSON.stringify({ error }))
    }
  }
  const serveCommands: ServeCommands = (server, authenticate) => {
    server.on('request', (asked, to) => void answer(asked, to, () => authenticate(asked)))
  }
  const init = { components: [accessWith(() => ({ serveCommands }))], settings: { accessPort: 0 } }
  const network = await createTestNetwork({}, init)
  const node = network.nodes[0]!
  const { socket, dataFolder: dataDir } = (await contextOf(node)).paths
  const server = createServer((asked, to) => void answer(asked, to)).listen(socket)
  vi.stubEnv('MYCELIUM_CONFIG_DIR', join(dataDir, 'laptop'))
  vi.stubEnv('MYCELIUM_DATA_DIR', join(dataDir, 'laptop'))
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    await server[Symbol.asyncDispose]()
    await network[Symbol.asyncDispose]()
  })
  await once(server, 'listening')
  const local = (line: string) => run(line, { dataDir })
  /** Logs in with the token that this line prints. */
  const login = async (name: string, line: string): Promise<string> => {
    await writeFile(join(dataDir, 'token'), await local(line))
    return await run(`login --name ${name}`, { tokenFile: join(dataDir, 'token') })
  }
  return { local, login }
}

it('manages namespaces, people, keys and contexts', async () => {
  const { local, login } = await open()
  await local('namespace create shop --memory 1g --projects none')
  expect(await local('namespace')).toMatch(/^shop +0 +0 of 1024 MiB +0 MiB +no +any$/m)
  expect(await login('home', 'person add ann --grant shop=admin')).toContain('You are ann in test')
  await expect(login('home', 'person invite ann')).rejects.toThrow('there is a context home')
  await login('ci', 'key create ci --grant shop=read')
  expect(await local('person')).toMatch(/^ann +shop=admin$/m)
  expect(await local('key')).toMatch(/^ci +api +\S+Z +shop=read$/m)
  await run('context use home', {})
  expect(await run('context', {})).toMatch(/^ci +test\nhome \* +test$/m)
  expect(await run('whoami', { loginContext: 'home' })).toBe('ann: shop=admin')
  expect(await local('key remove ci')).toBe('The key ci is revoked.')
  for (const loginContext of ['home', 'ci']) await run('logout', { loginContext })
  expect(await run('context', {})).toContain('There are no contexts')
  expect(await local('key')).not.toMatch(/ login /)
})

it('replaces the CA only when told to, and says how everybody gets in again', async () => {
  const { local, login } = await open()
  await login('home', 'person add ann --grant default=admin')
  await run('key create ci --grant default=read', { loginContext: 'home' })
  const shown = await local('ca')
  expect(shown).toMatch(/^mycelium network root \w+\nSHA-256 .*\nIt can vouch only/)
  await expect(local('ca replace')).rejects.toThrow('give -y')
  expect(await local('ca')).toBe(shown)
  const replaced = await local('ca replace -y')
  expect(replaced).toContain('mycelium person invite ann')
  expect(replaced).toContain('as ann: mycelium key create ci --grant default=read')
  expect(await local('ca --pem')).toMatch(/^-----BEGIN [^-]*-----[^-]*-----END [^-]*-----$/)
  await login('again', 'person invite ann')
  await expect(run('whoami', { loginContext: 'home' })).rejects.toMatchObject({
    fix: expect.stringContaining('ask for a new invitation') as string,
  })
})

it('lists what a new CA has ended until it is renewed, even after another CA', async () => {
  const { local, login } = await open()
  await local('key create ci --grant default=read')
  await local('ca replace -y')
  await login('home', 'person add ann --grant default=admin')
  await local('person add bob --grant default=read')
  expect(await local('ca replace -y')).toContain('key create ci')
  expect((await local('ca renewals')).split('\n')).toEqual([
    'For the command line of ann: mycelium person invite ann',
    'For the command line of bob: mycelium person invite bob',
    'For the key ci: mycelium key create ci --grant default=read',
  ])
  await login('again', 'person invite ann')
  await local('person remove bob')
  expect(await local('ca renewals')).toMatch(/^For the key ci: .*$/)
  await local('key create ci --grant default=read')
  await local('key remove ci')
  expect(await local('ca renewals')).toBe('Nothing is left to renew.')
})
