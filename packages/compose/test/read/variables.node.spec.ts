/** Tests what Compose and the reader make of unset variables, secrets and lenient YAML. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { prepareComposeProgram } from '@mycelium/images'
import { beforeAll, expect, it, onTestFinished } from 'vitest'
import { findingLine } from '../../src/core/read/outline.ts'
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
  [['restart: Always'], /^compose.yaml:3: restart: this is not a policy/],
  [['user: a', 'user: b'], /^compose.yaml:4: this is not valid YAML: Map keys must be unique/],
  [
    ['networks: [orchard_front]', 'environment: {A_PASS: orchard, B_PASS: network}'],
    /^compose.yaml:3: service "web" refers to undefined network orchard_front/,
  ],
])('%j is refused with %s', async (keys, message, variables) => {
  await expect(read(keys, variables)).rejects.toThrow(message)
})

it('refuses variables that multiply, and names the line', async () => {
  const lines = Array.from({ length: 9 }, (_, at) => `V${at + 1}=${`$V${at}`.repeat(10)}`)
  await expect(read(['command: ${V9}'], ['V0=xxxxxxxxxx', ...lines].join('\n'))).rejects.toThrow(
    /^.env:8: the variables are too large: with V7,/,
  )
})

it('generates at most 1,000 passwords', async () => {
  const using = (length: number): Promise<ReadProject> =>
    read([`command: ${Array.from({ length }, (_, at) => `$A${at}_PW`).join(' ')}`])
  expect((await using(1_000)).source.passwords).toHaveLength(1_000)
  await expect(using(1_001)).rejects.toThrow('at most 1000 unset passwords')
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
