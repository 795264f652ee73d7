/** Tests what Compose and the reader make of unset variables, secrets and lenient YAML. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { findingLine } from '../../src/core/model/outline.ts'
import { type ReadProject, readProject } from '../../src/read/read-project.ts'

beforeAll(async () => void (await prepareComposeProgram()), 600_000)

/** Reads a project with one service, whose keys begin on line 3. */
function read(keys: readonly string[], variables = ''): Promise<ReadProject> {
  const path = mkdtempSync(join(tmpdir(), 'variables-'))
  onTestFinished(() => rmSync(path, { recursive: true }))
  const all = keys[0]?.startsWith('image') ? keys : [...keys, 'image: web']
  writeFileSync(join(path, 'compose.yaml'), ['services:\n  web:', ...all].join('\n    '))
  writeFileSync(join(path, '.env'), variables)
  return readProject({ path, name: 'shop' })
}

it.each<[string[], RegExp, string?]>([
  [['ports:', '- ${A}:80', '- ${PORT}:${PORT}'], /^compose.yaml:5: PORT is not set.* in .env$/],
  [['ports:', '- ${PORT}'], /^compose.yaml:4: PORT is not set, or empty/, 'PORT='],
  [['ports:', '- ${A}:80', '- 81:abc'], /^compose.yaml:5: Invalid containerPort: abc$/],
  [['devices:', '- /dev/fuse', '- ${STICK}'], /^compose.yaml:5: STICK is not set/],
  [['volumes:', '- ./a:/a', '- ${DATA}:/data'], /^compose.yaml:5: DATA is not set/],
  [['mem_limit: ${LIMIT}'], /^compose.yaml:3: LIMIT is not set/],
  [['cpus: ${CPUS}'], /^compose.yaml:3: CPUS is not set/],
  [['image: web:${TAG}'], /^compose.yaml:3: TAG is not set/],
  [['image: ${IMAGE}'], /^compose.yaml:3: IMAGE is not set/],
  [['environment: A=1'], /^compose.yaml:3: .*To do: write each entry as "- NAME=value"/],
  [['volumes: [data/logs:/logs]'], /^compose.yaml:3: .*To do: write \.\/ before the path/],
  [['runtime: wasm'], /^compose.yaml:3: .*ordinary container; otherwise .* run it with Docker$/],
  [['restart: Always'], /^compose.yaml:3: restart: this is not a policy/],
  [['user: a', 'user: b'], /^compose.yaml:4: this is not valid YAML: Map keys must be unique/],
  [
    ['networks: [orchard_front]', 'environment: {A_PASS: orchard, B_PASS: network}'],
    /^compose.yaml:3: service "web" refers to undefined network orchard_front/,
  ],
])('%j is refused with %s', async (keys, message, variables) => {
  await expect(read(keys, variables)).rejects.toThrow(message)
})

it('warns of a port whose address is an empty variable', async () => {
  const ports = ['${A}:1:1', '${SET}:2:2', '${A}:3', '{target: 4, published: 4, host_ip: $B}']
  const { findings } = await read(['ports:', ...ports.map((one) => `- ${one}`)], 'A=\nSET=0.0.0.0')
  expect(findings.map(findingLine).filter((line) => line.includes('whole LAN'))).toEqual([
    expect.stringMatching(/^compose.yaml:4: A is not set, or empty, so this port of web is open/),
    expect.stringMatching(/^compose.yaml:7: B is not set/),
  ])
})

it('warns of a profile that no service has, and names those that exist', async () => {
  const { findings } = await read(['profiles: [debug, tools]'], 'COMPOSE_PROFILES=tools,debgu')
  expect(findings.map(findingLine)).toEqual([
    'COMPOSE_PROFILES: no service has the profile debgu. To do: name one of debug, tools',
  ])
})

it('refuses variables that multiply, and names the line', async () => {
  const lines = Array.from({ length: 9 }, (_, at) => `V${at + 1}=${`$V${at}`.repeat(10)}`)
  await expect(read(['command: ${V9}'], ['V0=xxxxxxxxxx', ...lines].join('\n'))).rejects.toThrow(
    /^.env:8: the variables are too large: with V7,/,
  )
})

it('generates any number of passwords', async () => {
  const command = Array.from({ length: 1_001 }, (_, at) => `$A${at}_PW`).join(' ')
  expect((await read([`command: ${command}`])).source.passwords).toHaveLength(1_001)
})

it('leaves the secret of an outside service to the guest, with a warning', async () => {
  const { source, findings } = await read([
    'environment:',
    '- A=${SLACK_SECRET}',
    '- B=${ZOOM_SECRET}${ZOOM_SECRET:+on}',
    '- C=${APP_KEY}',
  ])
  expect(source).toMatchObject({
    passwords: [{ name: 'APP_KEY', length: 32, mayStayEmpty: true }],
    outsidePasswords: ['SLACK_SECRET'],
    unsetPasswords: ['ZOOM_SECRET'],
  })
  expect(source.model.services['web']?.environment).toMatchObject({ B: '' })
  expect(findings.map(findingLine).filter((line) => line.includes('SECRET'))).toEqual([
    expect.stringMatching(/:4: SLACK_SECRET is not set, and stays empty.*outside service/),
    expect.stringMatching(/:5: ZOOM_SECRET is not set, and stays empty.*outside service/),
  ])
})

it('reads brackets and quotes that continue at any indentation', async () => {
  const continued = ['command: [', '"a", # one', '"b"', ']', 'user: "c', 'd"']
  const { source, findings } = await read([...continued, 'env_file: .env', 'pid: host'], 'A=1')
  expect(source.model.services['web']).toMatchObject({
    command: ['a', 'b'],
    user: 'c d',
    environment: { A: '1' },
  })
  expect(findings.find(({ message }) => message.startsWith('pid'))).toMatchObject({ line: 10 })
})
