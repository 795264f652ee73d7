/** Runs Verdaccio, an npm registry, on loopback. */
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { cpSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../test-support/member-process.ts'
import { type Stack, startServer } from '../../test-support/server-process.ts'
import { runTool } from '../../test-support/system.ts'

/** The environment variables with which this machine reaches its own registry. */
const WAYS_OUT = /^(?:(?:https?|no)_proxy|node_extra_ca_certs)$/i

export interface Registry {
  readonly url: string
  /** The line of an `.npmrc` that logs in. */
  readonly login: string
}

/**
 * Installs and starts a registry in the new directory `folder`. It accepts only our packages, and
 * never asks another registry for them. It reads all others from the one that npm is configured
 * with.
 */
export async function startRegistry(stack: Stack, folder: string): Promise<Registry> {
  cpSync(join(import.meta.dirname, 'verdaccio'), folder, { recursive: true })
  runTool('pnpm', ['install', '--frozen-lockfile', '--ignore-scripts'], folder)
  const uplink = execFileSync('npm', ['config', 'get', 'registry'], { encoding: 'utf8' }).trim()
  const [port] = await freePorts(1)
  const url = `http://127.0.0.1:${port}/`
  const config = {
    listen: url,
    storage: 'storage',
    auth: { htpasswd: { file: 'htpasswd' } },
    uplinks: { configured: { url: uplink, timeout: '120s', maxage: '2h', max_fails: 100 } },
    packages: {
      '@mycelium/*': { access: '$all', publish: '$authenticated' },
      '**': { access: '$all', proxy: 'configured' },
    },
    max_body_size: '100mb',
    web: { enable: false },
    log: { type: 'stdout', level: 'warn' },
  }
  writeFileSync(join(folder, 'config.yaml'), JSON.stringify(config))
  const waysOut = Object.entries(process.env).filter(([name]) => WAYS_OUT.test(name))
  await startServer(stack, {
    command: [process.execPath, 'node_modules/verdaccio/bin/verdaccio', '--config', 'config.yaml'],
    folder,
    env: Object.fromEntries(waysOut) as Record<string, string>,
    probe: async () => assert.ok((await fetch(`${url}-/ping`)).ok),
  })
  return { url, login: `${url.slice('http:'.length)}:_authToken=${await addUser(url)}` }
}

/** Creates a user, and returns its token. */
async function addUser(url: string): Promise<string> {
  const response = await fetch(`${url}-/user/org.couchdb.user:ann`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ name: 'ann', password: randomUUID() }),
  })
  assert.equal(response.status, 201)
  return ((await response.json()) as { readonly token: string }).token
}
