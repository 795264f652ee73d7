/** Tests the lookup of registry credentials that Docker or Podman has saved. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { parseImageReference } from '@mycelium/images'
import { expect, it, onTestFinished } from 'vitest'
import { findSavedLogin } from '../../../src/component/cli/saved-login.ts'

const ADA = { user: 'ada', password: 'a:b' }
const entry = { auth: btoa('ada:a:b') }
const HELPER = `#!/bin/sh
read -r server
case $server in
  a.example) echo '{"Username":"ada","Secret":"a:b"}' ;;
  https://*/v1/) echo '{"Username":"<token>","Secret":"r"}' ;;
  b.example) echo 'credentials not found in native keychain'; exit 1 ;;
  *) echo secret; exit 2 ;;
esac
`

/** @returns the credentials that were found, or else the warning */
async function found(
  name: string,
  content: string | Buffer,
  file = '.docker/config.json',
): Promise<unknown> {
  const home = mkdtempSync(join(tmpdir(), 'saved-login-'))
  onTestFinished(() => rmSync(home, { recursive: true }))
  const path = join(home, file)
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, content)
  writeFileSync(join(home, 'docker-credential-test'), HELPER, { mode: 0o755 })
  let said: string | undefined
  const saved = await findSavedLogin(parseImageReference(name), {
    env: { HOME: home, PATH: home, XDG_RUNTIME_DIR: join(home, 'run') },
    signal: new AbortController().signal,
    note: (line) => (said = line.replace(`${path} is ignored: `, '')),
  })
  return saved?.login ?? said
}

it.each([
  ['nginx', { auths: { 'https://index.docker.io/v1/': entry } }, ADA],
  ['a.example/x', { auths: { 'A.example/': { auth: btoa('ada:a:b\n') } } }, ADA],
  ['a.example/x', { auths: { 'a.example': { username: 'ada', password: 'a:b' } } }, ADA],
  ['a.example/x/y', { auths: { 'a.example': {}, 'a.example/x': entry } }, ADA],
  [
    'a.example/x',
    { auths: { 'a.example': { ...entry, identitytoken: 'r' } } },
    { identityToken: 'r' },
  ],
  ['a.example.test/x', { auths: { 'a.example': entry } }, undefined],
  ['a.example:5000/x', { auths: { 'a.example': entry } }, undefined],
  ['a.example/x', { credsStore: 'none', credHelpers: { 'a.example': 'test' } }, ADA],
  ['a.example/x', { credsStore: 'none', auths: { 'a.example': entry } }, ADA],
  ['nginx', { credsStore: 'test' }, { identityToken: 'r' }],
  ['b.example/x', { credsStore: 'test' }, undefined],
  ['c.example/x', { credsStore: 'test' }, 'docker-credential-test get ended with 2'],
  ['a.example/x', { credsStore: 'none' }, 'docker-credential-none is not installed'],
])('looks up the credentials for %s in %j', async (name, config, expected) => {
  expect(await found(name, JSON.stringify(config))).toEqual(expected)
})

it("reads podman's file with a BOM and CRLF, and never echoes a malformed file", async () => {
  const saved = `\ufeff${JSON.stringify({ auths: { 'docker.io': entry } })}\r\n`
  expect(await found('nginx', saved, 'run/containers/auth.json')).toEqual(ADA)
  expect(await found('nginx', '{"auths": secret')).toBe('it is not JSON as Docker writes it')
})
