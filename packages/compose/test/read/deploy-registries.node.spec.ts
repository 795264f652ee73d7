import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { expect, it, onTestFinished } from 'vitest'
import {
  CERTIFICATE_BYTES_MAX,
  findRegistrySettings,
  readRegistryAuthorities,
} from '../../src/component/find-registries.ts'

const HOME = 'registry.home.test:5000'
/** A self-signed certificate whose key was thrown away. */
const AUTHORITY = `-----BEGIN CERTIFICATE-----
MIHYMIGLAhQT2eLdUcEbL0qmlXkDxEKmKFp0EjAFBgMrZXAwDzENMAsGA1UEAwwE
dGVzdDAeFw0yNjEyMjYwODE1MjFaFw0yNzAxMjUwODE1MjFaMA8xDTALBgNVBAMM
BHRlc3QwKjAFBgMrZXADIQALajQKdKVr++NBh/iTTwRxiKRCexg8fQyzpMjc8XnG
tDAFBgMrZXADQQAaNcGwY3HIPsE0Bo3GLz/q3aK/dq2j079mNipcgkw3tLJM9rsn
w7xk+E1qVdg8tKdl6NKwvtrP62S2cHewGE0F
-----END CERTIFICATE-----`

function directoryWith(files: Readonly<Record<string, string>>): string {
  const directory = mkdtempSync(join(tmpdir(), 'certs-'))
  onTestFinished(() => rmSync(directory, { recursive: true }))
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), text)
  }
  return directory
}

/** Searches a new directory with these files. `extra.pem` stands for NODE_EXTRA_CA_CERTS. */
async function find(
  hosts: readonly string[],
  options: Parameters<typeof findRegistrySettings>[1],
  files: Readonly<Record<string, string>> = {},
) {
  const directory = directoryWith(files)
  const warnings: string[] = []
  const extraFile = 'extra.pem' in files ? join(directory, 'extra.pem') : undefined
  const search = { directory, extraFile, warn: (line: string) => void warnings.push(line) }
  return { settings: await findRegistrySettings(hosts, options, search), warnings }
}

it('reads the CAs of all registries for a repository, and no key', async () => {
  const directory = directoryWith({
    [`${HOME}/ca.crt`]: `a private key\n${AUTHORITY}`,
    [`${HOME}/client.cert`]: 'a client certificate',
    [`${HOME}/client.key`]: 'its key',
    'large.test/ca.crt': AUTHORITY.repeat(100),
  })
  const warnings: string[] = []
  const found = await readRegistryAuthorities({ directory, warn: (line) => warnings.push(line) })
  expect(found).toEqual([[HOME, AUTHORITY]])
  expect(warnings.join('\n')).toMatch(/large.test: .* no CAs of over .*\n.*5000: .* no client cert/)
})

it('allows plain HTTP only for the selected registries', async () => {
  const settings = [{ registry: HOME, isPlainHttp: true }]
  expect(await find(['docker.io', HOME], { plainHttp: true })).toMatchObject({ settings })
  expect(await find(['ghcr.io', HOME], { insecureRegistry: [HOME] })).toMatchObject({ settings })
  expect((await find([HOME], {})).settings).toEqual([])
  expect((await find([HOME], { plainHttp: false })).settings).toEqual([
    { registry: HOME, isPlainHttp: false },
  ])
})

it("loads certificates of the project's registries, and client keys only in pairs", async () => {
  const certificates = { 'ca.crt': 'ca', 'ann.cert': 'certificate', 'ann.key': 'key' }
  const own = { ...certificates, 'lone.cert': 'x', 'other.key': 'x', 'notes.txt': 'x' }
  const { settings, warnings } = await find(
    ['docker.io', HOME],
    {},
    {
      ...Object.fromEntries(Object.entries(own).map(([name, text]) => [`${HOME}/${name}`, text])),
      'unused.test/ca.crt': 'x',
      'docker.io/ca.crt': 'x',
    },
  )
  expect(settings).toEqual([{ registry: HOME, certificates }])
  expect(warnings).toEqual([expect.stringMatching(/lone.cert is left out: .*lone.key/)])
})

it('loads only private CAs from NODE_EXTRA_CA_CERTS', async () => {
  const key = '-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----'
  const files = { 'extra.pem': [rootCertificates[0], AUTHORITY, key].join('\n') }
  expect((await find(['docker.io', HOME], {}, files)).settings).toEqual([
    { registry: HOME, certificates: { 'node-extra-ca-certs.crt': AUTHORITY } },
  ])
})

it('skips a file that is too large, with a warning', async () => {
  const largest = 'x'.repeat(CERTIFICATE_BYTES_MAX)
  const files = { [`${HOME}/a.crt`]: largest, [`${HOME}/b.crt`]: `${largest}x` }
  const { settings, warnings } = await find([HOME], {}, files)
  expect(Object.keys(settings[0]?.certificates ?? {})).toEqual(['a.crt'])
  expect(warnings).toEqual([expect.stringMatching(/b.crt is left out: .*at most/)])
})

it.each([
  ['', 'has no certificate in PEM format'],
  [AUTHORITY.replace('MIHYMIGL', 'AAAA'), 'a certificate in it is damaged'],
])('warns why NODE_EXTRA_CA_CERTS is unusable', async (text, why) => {
  const found = await find([HOME], {}, { 'extra.pem': text })
  expect(found).toEqual({ settings: [], warnings: [expect.stringContaining(why)] })
})

it('warns of an insecure registry that no image uses', async () => {
  const { warnings } = await find([HOME], { insecureRegistry: ['registry.home.test'] })
  expect(warnings).toEqual([expect.stringContaining(`its images come from ${HOME}`)])
})
