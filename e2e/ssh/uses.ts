/** What a person does with `ssh` and `docker` to the service `web` of the project `photos`. */
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { prepareComposeProgram, prepareDebianProgram } from '@mycelium/images'
import type { SshClient } from '@mycelium/test-support/ssh-client'
import { Terminal } from '../../packages/node/test/terminal.ts'

export const DOCKER = { title: 'Docker', debianPackage: 'docker-cli', path: 'usr/bin/docker' }
/** A small SSH server for a guest. */
export const DROPBEAR = {
  title: 'Dropbear',
  debianPackage: 'dropbear-bin',
  path: 'usr/sbin/dropbear',
  libraries: ['libcrypt1', 'libgmp10', 'libtomcrypt1', 'libtommath1', 'zlib1g'],
}
export const COMPOSE = `name: photos
services:
  web:
    image: mycelium-busybox:1
    command: [sleep, 1d]
    stop_signal: SIGKILL
`

/** Gives the client Debian's `docker` with Compose, which reaches only the project's engine. */
export async function addDocker(client: SshClient): Promise<void> {
  const [loader, ...rest] = (await prepareDebianProgram(DOCKER)).command
  // Compose starts the program again by this name.
  client.addProgram('bin/docker', [loader, '--argv0', join(client.folder, 'bin/docker'), ...rest])
  client.addProgram('.docker/cli-plugins/docker-compose', (await prepareComposeProgram()).command)
  client.env['DOCKER_HOST'] = 'ssh://photos@garden'
}

export async function useDocker(client: SshClient, audit: () => Promise<string>): Promise<void> {
  assert.match(await client.run('docker -H ssh://photos@garden compose ps'), /photos-web-1 .* Up /)
  const copies = 'docker cp -q sent photos-web-1:/copy; docker cp -q photos-web-1:/copy back'
  assert.equal(await client.run(`seq 200000 > sent; ${copies}; cmp sent back`), '')
  await sendInput(client, 'docker exec -i photos-web-1 sh -c')
  const log = await audit()
  for (const request of ['PUT .*/archive', 'GET .*/archive', 'POST .*/exec', 'POST .*/start']) {
    const [method, path] = request.split(' ')
    assert.match(log, new RegExp(`engine:request(?=.*caller=ann)(?=.*=${method})(?=${path})`))
  }
  assert.doesNotMatch(log, /_ping|md5sum/)
}

/** Sends 20 MiB to a shell line that `command` runs, and checks both outputs and the exit code. */
export async function sendInput(client: SshClient, command: string): Promise<void> {
  const sum = await client.run('head -c 20M /dev/urandom | tee input | md5sum')
  const line = `${command} 'md5sum; echo late >&2; exit 7' < input 2> errors; echo $?; cat errors`
  assert.equal((await client.run(line)).replaceAll(/^mycelium: .*\n/gm, ''), `${sum}7\nlate\n`)
}

/** Opens a shell in a terminal, and resizes it. */
export async function openShell(client: SshClient): Promise<Terminal> {
  const terminal = new Terminal('tty; stty rows 30 cols 90; ssh photos.web@garden', client)
  const [device] = await terminal.until(/\/dev\/pts\/\d+/)
  await terminal.until(/[#$] /)
  terminal.type('stty size; until stty size | grep ^50; do sleep 0.1; done\n')
  await terminal.until(/^30 90$/m)
  await client.run(`stty -F ${device} rows 50`)
  await terminal.until(/^50 90$/m)
  return terminal
}
