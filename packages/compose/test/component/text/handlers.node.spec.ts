/** Tests pasted projects, with the bundle's reader and Compose in their sandbox. */
import { spawnSync } from 'node:child_process'
import { symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { missingSandbox, useBundleAsProgram } from '@mycelium/test-support/own-program'
import { beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest'
import { respondTo } from '../../../src/component/sandbox/text-reader.ts'
import { sandboxFor } from '../../../src/component/sandbox/text-sandbox.ts'
import { SHARE_LIMITS } from '../../../src/core/fair-share.ts'
import { folderWith, read } from '../../read/folder-kit.ts'
import { name, ProjectsKit, useSharedState } from '../projects-kit.ts'

vi.setConfig({ testTimeout: 120_000 })
useSharedState()
beforeAll(useBundleAsProgram)

const WEB = 'services:\n  web:\n    image: nginx\n'

function stubEnv(variable: string, value: string): void {
  vi.stubEnv(variable, value)
  onTestFinished(() => void vi.unstubAllEnvs())
}

/** Reads without the sandbox, which would hide a mistake of the reader. */
async function respond(compose: string, env?: string) {
  const { command } = await prepareComposeProgram()
  return await respondTo({ name, compose, env, command, shares: { known: [], paths: {} } })
}

it('reads a pasted text as deploy reads the clean one in an empty directory', async () => {
  const compose = `${WEB}    env_file: [.env, {path: more.env, required: false}]
    volumes: [./data:/data, ../up:/up, ~/mycelium-absent:/home]
    environment: ['DB_PASSWORD=\${DB_PASSWORD}', 'DB=\${URL}', 'A=\${SERVICE_URL_WEB}']\n`
  const env = 'DB_PASSWORD=\nURL=db://${DB_PASSWORD}@db\n'
  const { source } = await read({ 'compose.yaml': compose, '.env': env })
  const soiled = (text: string): string =>
    `\ufeff${text.replaceAll('\n', '\r\n').replaceAll('  ', '\u00a0 ')}`
  expect(await respond(soiled(compose), soiled(env))).toMatchObject({
    source: { ...source, hostDirectories: [{}, {}] },
  })
})

it.each([
  '    env_file: DIR/secret',
  '    env_file: ../../..DIR/secret',
  '    env_file: ${FILE}',
  '    env_file: ~/secret',
  '    env_file: secret',
  '    label_file: DIR/secret',
  '    extends: {file: DIR/secret, service: a}',
  '    build: DIR',
  '    build: .',
  '    volumes: [./nginx.conf:/etc/nginx.conf]',
  '    secrets: [a]\nsecrets: {a: {file: DIR/secret}}',
  '    configs: [a]\nconfigs: {a: {file: secret}}',
  'include: [DIR/secret]',
  'include: [other.yaml]',
])('refuses another file, and names the line: %j', async (line) => {
  const folder = folderWith({ secret: 'A=hidden' })
  const compose = WEB + line.replace('DIR', folder)
  const start = `^compose.yaml:${compose.split('\n').length}: `
  expect(await respond(compose, `FILE=${folder}/secret`)).toEqual({
    refusal: expect.stringMatching(`${start}.* is needed, .*run mycelium deploy`),
  })
})

it('tells nothing of the paths and variables of the machine', async () => {
  const folder = folderWith({ 'there/secret': 'hidden' })
  symlinkSync('/', join(folder, 'there/link'))
  stubEnv('OF_DAEMON', 'hidden')
  const responseFor = async (path: string): Promise<string> => {
    const mounts = `${path}:/a, ${path}/secret:/b, ${path}/link/pasted/compose/project:/c`
    const compose = `${WEB}    volumes: [${mounts}]\n    command: $OF_DAEMON`
    return JSON.stringify(await respond(compose)).replaceAll(path, '')
  }
  const response = await responseFor(`${folder}/there`)
  expect(response).toContain('OF_DAEMON is not set')
  expect(response).toBe(await responseFor(`${folder}/absent`))
})

it('uploads a mounted .env', async () => {
  const response = await respond(`${WEB}    volumes: [./.env:/.env, .:/app]`, 'A=1')
  expect(response).toMatchObject({ source: { files: [{ path: '.' }, { path: '.env' }] } })
  expect(JSON.stringify(response)).toContain(btoa('A=1'))
})

const ALIASES = Array.from({ length: 40 }, (_, at) => `x-${at}: &a${at + 1} [*a${at}, *a${at}]`)

it.each([
  [':2: .*Tabs', 'services:\n\tweb: {}'],
  [':3: this line has a non-breaking', WEB.replace('nginx', 'nginx\u00a0')],
  ['with its aliases it is too large', ['x: &a0 a', ...ALIASES].join('\n')],
])('names the cause: %s', async (cause, compose) => {
  expect(await respond(compose)).toEqual({ refusal: expect.stringMatching(cause) })
})

it('reads nothing on a machine that cannot set up the sandbox', async () => {
  await prepareComposeProgram()
  stubEnv('PATH', folderWith({ 'empty/': '' }))
  const planning = new ProjectsKit().run('project.plan-text', { name, compose: WEB })
  await expect(planning).rejects.toThrow('cannot read a Compose file in a sandbox')
})

describe.skipIf(missingSandbox())('in the sandbox (needs user namespaces)', () => {
  it('Compose sees no file of the machine, and the reader has no network', async () => {
    const file = join(folderWith({ 'compose.yaml': WEB }), 'compose.yaml')
    const { prefix, compose } = sandboxFor((await prepareComposeProgram()).command)
    const run = (...words: string[]) =>
      spawnSync('env', [...prefix, ...words], { encoding: 'utf8' })
    expect(run(...compose, '--file', file, 'config').stderr).toContain(`${file}: no such file`)
    expect(run(process.execPath, '--print', 'os.networkInterfaces()').stdout).toBe('{}\n')
  })

  it('plans, deploys, and keeps the passwords at the next paste', async () => {
    const kit = new ProjectsKit()
    const compose = `${WEB}    environment: ['A=\${DB_PASSWORD}', 'B=\${ROOT_PASSWORD}']`
    const plan = () => kit.run('project.plan-text', { name, compose, plainHttp: ['nas:5000'] })
    kit.lacks = ['no room']
    const first = await plan()
    expect(first).toMatchObject({ isNew: true, lacks: ['no room'] })
    expect(first.lines.join('\n')).toMatch(/services +web: nginx.*plain HTTP +nas:5000/s)
    expect(kit.changes).toEqual([])
    kit.lacks = []
    const { lines } = await kit.run('project.deploy-text', { name, compose, env: 'DB_PASSWORD=a' })
    expect(lines).toContain('see its passwords: mycelium data passwords shop')
    expect([...kit.events.values()]).toEqual([
      'project.deploy-text: The project shop was deployed.',
    ])
    expect((await plan()).lines.join()).toContain('DB_PASSWORD: not set here, so it keeps')
    kit.changeVm({ state: 'stopped' })
    expect((await plan()).warnings.join()).toContain('an earlier deploy uploaded are removed')
    expect(kit.messages).toEqual([])
  })

  it('limits the number of readers, and the size of their responses', async () => {
    const kit = new ProjectsKit()
    const compose = `${WEB}    command: [&a ${'a-'.repeat(50_000)}${', *a'.repeat(21)}]`
    const plan = (compose: string) => kit.run('project.plan-text', { name, compose }).catch(String)
    const length = SHARE_LIMITS.readers.totalMax + 1
    const errors = await Promise.all(Array.from({ length }, () => plan('a')))
    expect(errors.filter((one) => JSON.stringify(one).includes('files as it can'))).toHaveLength(1)
    expect(await plan(compose)).toContain('too large: a node reads it within')
  })
})
