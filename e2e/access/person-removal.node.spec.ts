/** Tests the removal of a person against all that the components declare, without guests. */
import { fileURLToPath } from 'node:url'
import { askCommand } from '@mycelium/component'
import { expect, it, vi } from 'vitest'
import * as z from 'zod'
import { PROJECTS_PREFIX } from '../../packages/compose/src/component/commands.ts'
import { BUILT_IN } from '../../packages/node/src/composition.ts'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE, TEST_MS_MAX } from '../../packages/node/test/volumes-kit.ts'

vi.setConfig({ testTimeout: TEST_MS_MAX })

/** No other text in the shared state has this name in it. */
const NAME = 'lodger'
const PROBE = fileURLToPath(new URL('programs/state-probe.ts', import.meta.url))
/** An Ed25519 key in the form of OpenSSH: its type, and 32 bytes, each after its length. */
const SSH_KEY = `ssh-ed25519 ${btoa(`\0\0\0\x0bssh-ed25519\0\0\0\x20${'k'.repeat(32)}`)}`

/** The commands that give a person a credential, with inputs that do so. */
const EXERCISED: Readonly<Record<string, object>> = {
  'person.add': { name: NAME, grants: ['default=admin'] },
  'person.invite': { name: NAME },
  'page.invite': { name: NAME },
  'ssh.add': { person: NAME, publicKey: SSH_KEY },
}

const BY_LOGIN = 'The test runs it by the command line, as the person.'
const FOR_MACHINE = 'Its token admits a machine or a network, which does not act for the person.'
/** The other remote commands that name a person, issue a secret or act later, and why. */
const NOT_EXERCISED = {
  'access.login': BY_LOGIN,
  'bridge.invite': FOR_MACHINE,
  'edge.add': FOR_MACHINE,
  'key.create': BY_LOGIN,
  'project.deploy-git': 'It needs a guest, so the test writes its record.',
  'project.logs': 'It stores nothing.',
  'project.plan-git': 'It stores nothing.',
  'token.create': FOR_MACHINE,
  'vpn.add': "It needs a LAN. A device is a field of the person's entry.",
  'vpn.remove': 'It only takes from that entry.',
}

it('exercises every command that gives a credential, or says why not', () => {
  const has = (schema: z.ZodType, fields: string): boolean => {
    const json = z.toJSONSchema(schema, { io: 'input', unrepresentable: 'any' })
    return new RegExp(`"(?:${fields})":\\{`).test(JSON.stringify(json))
  }
  const giving = [...BUILT_IN.commands].filter(
    ([name, { spec }]) =>
      name in EXERCISED ||
      (spec.access && (has(spec.input, 'person|follow') || has(spec.output, 'token|secret'))),
  )
  const others = giving.map(([name]) => name).filter((name) => !(name in EXERCISED))
  expect(others.sort()).toEqual(Object.keys(NOT_EXERCISED))
})

it('removes a person, adds another of that name, and finds nothing inherited', async () => {
  await using place = new Place()
  place.put('etc/config.yaml', JSON.stringify({ components: [PROBE] }))
  const run = (line: string) => must(...line.split(' '), '--data-dir', place.path('node'))
  await run('init --name garden')
  const settings = { vms: false, accessPort: 0, pagePort: 0, sshPort: 0 }
  const { socket, status } = await place.start('node', settings)
  await run('status --wait')
  await run('page on')
  const ask = (command: string, input: object) => askCommand(socket, command, input)
  for (const [command, input] of Object.entries(EXERCISED)) await ask(command, input)
  const invitation = place.put('token', await run(`person invite ${NAME}`))
  await must('login', '--token-file', invitation)
  await must('key', 'create', 'ci', '--grant', 'default=read', '--context', 'garden')

  // This is the record of an earlier release, for which the node makes the delegation.
  const repository = { url: 'https://git.invalid/shop' }
  const following = { id: '1', repository, keys: {}, seen: '', setBy: NAME }
  const shop = { version: 1, name: 'shop', id: '1', stage: 'deployed', authority: '', following }
  const key = `${PROJECTS_PREFIX}shop`
  await ask('probe.put', { key, json: JSON.stringify({ ...shop, keys: { [status.node]: '' } }) })
  const naming = async (text: string) =>
    ((await ask('probe.search', { text })) as { keys: string[] }).keys
  await vi.waitFor(async () => expect(await naming('"isDelegated":true')).toEqual([key]), PATIENCE)
  expect(await run('key list')).toMatch(/^lodger.follow.shop +delegation of lodger /m)

  expect(await run(`person remove ${NAME}`)).toContain('have ended: lodger/follow.shop.')
  // The port closes with the last person.
  const whoami = () => must('whoami', '--context', 'garden')
  const closed = /ECONNREFUSED.*closed once the last person and API key are removed/
  await vi.waitFor(() => expect(whoami()).rejects.toThrow(closed), PATIENCE)
  // The project still has the name for its messages, and its delegation is gone.
  const isHistory = (one: string): boolean => one.startsWith('events/')
  expect((await naming(NAME)).filter((one) => !isHistory(one))).toEqual([key])
  await run(`person add ${NAME} --grant default=admin`)
  expect(await ask('key.list', {})).toMatchObject({ keys: [{ kind: 'invitation' }] })
})
