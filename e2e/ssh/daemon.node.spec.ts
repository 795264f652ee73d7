/** Tests SSH at a daemon, with OpenSSH and `docker` as clients and the engine without a guest. */
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { type NativeEngine, nativeEngineLack, startNativeEngine } from '@mycelium/compose/testing'
import { prepareContainerArchive } from '@mycelium/images'
import { NO_SSH, SshClient } from '@mycelium/test-support/ssh-client'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { must, Place } from '../../packages/node/test/commands-kit.ts'
import { PATIENCE } from '../../packages/node/test/volumes-kit.ts'
import { addNativeProject } from './native-project.ts'
import { addDocker, COMPOSE, openShell, sendInput, useDocker } from './uses.ts'

// The first run downloads the engine and its client.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 })
const NOT_TRIED = NO_SSH || nativeEngineLack()

describe.skipIf(NOT_TRIED)(`SSH${NOT_TRIED}`, () => {
  let place: Place
  let engine: NativeEngine
  let ann: SshClient
  const local = (line: string) => must(...line.split(' '), '--data-dir', place.path('a'))

  beforeAll(async () => {
    place = new Place()
    engine = await startNativeEngine()
    await engine.load((await prepareContainerArchive('busybox')).archivePath)
    await addNativeProject('photos', engine)
  })
  afterAll(async () => {
    await place[Symbol.asyncDispose]()
    await engine.stop()
  })

  it('reports a port that is taken, and listens once it is free', async () => {
    const taken = createServer().listen(0, '127.0.0.1')
    await once(taken, 'listening')
    const sshPort = (taken.address() as AddressInfo).port
    await local('init --name garden')
    await place.start('a', { vms: false, accessPort: 0, sshPort })
    await local('status --wait')
    await expect(local('logs absent')).rejects.toThrow('absent') // this adds the project
    expect(await local('ssh')).toContain('SSH is off')
    await expect(local('ssh on')).rejects.toThrow(/EADDRINUSE.*set sshPort/)
    taken.close()
    const shown = await vi.waitFor(() => local('ssh on'), PATIENCE)
    ann = new SshClient(place.path('ann'), { knownHosts: /known_hosts +(.*)/.exec(shown)![1]! })
    expect(shown).toContain((await ann.run('ssh-keygen -lf known_hosts')).split(' ')[1])
  })

  it('knows a person by a key, from a file as an editor saves it', async () => {
    await local('person add ann --grant default=admin')
    expect(await ann.run('ssh garden')).toContain('Permission denied (publickey)')
    const saved = Buffer.from(`\ufeff${readFileSync(`${ann.key}.pub`, 'utf8')}\r\n`, 'utf16le')
    const file = place.put('saved.pub', saved)
    await expect(local(`ssh add ann ${ann.key}`)).rejects.toThrow('this is a private key')
    await expect(local(`ssh add bob ${file}`)).rejects.toThrow('there is no person bob')
    await local(`ssh add ann ${file} --label laptop`)
    await expect(local(`ssh add ann ${file}`)).rejects.toThrow('added already')
    expect(await local('ssh list')).toMatch(/FINGERPRINT\nann\/ssh.laptop +SHA256:\S{43}\n$/)
    expect(await ann.run('echo {} | ssh api@garden call access.whoami -')).toContain('"ann"')
    expect(await ann.run('ssh api@garden call vm.list - < /dev/zero')).toContain('at most')
    expect(await ann.run('ssh api@garden call vm.list {; echo $?')).toMatch(/be JSON.*\n255\n$/s)
    expect(await local('audit show')).toMatch(/ssh:refused.*ssh:login/s)
  })

  it('leads docker to the engine, and audits its changes and copies', async () => {
    await addDocker(ann)
    const asDeployed = '    network_mode: none\n    labels: [mycelium.definition=1]\n'
    place.put('ann/compose.yaml', COMPOSE + asDeployed)
    expect(await ann.run('docker compose up -d')).toContain('Started')
    await useDocker(ann, () => local('audit show'))
  })

  it('counts the connections to the engine apart from the 16 commands', async () => {
    const ping = place.put('ping', 'GET /_ping HTTP/1.1\r\nHost: a\r\n\r\n')
    // Each holds its connection until all have their first line, and one more command has run.
    const dial = `(cat ${ping}; flock -s held true) | ssh photos@garden docker system dial-stdio`
    const first = `${dial} 2>&1 | { grep -m1 -iE 'OK|already|connection'; cat > /dev/null; }`
    const last = 'head -17; ssh api@garden call access.whoami < /dev/null; flock -u 9'
    const output = await ann.run(
      `exec 9> held; flock 9; for _ in $(seq 17); do ${first} & done | { ${last}; }`,
    )
    expect(output).toMatch(/^(?:HTTP\/1.1 200 OK\r\n){17}\{"result"/)
  })

  it('has the engine close a connection whose upgrade it declines', async () => {
    const ping = 'GET /_ping HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: tcp\r\n\r\n'
    const dial = 'ssh photos@garden docker system dial-stdio'
    const answers = await ann.run(`${dial} < ${place.put('requests', ping)}`)
    expect(answers).toContain('Connection: close')
    expect(await ann.run(`echo hello | ${dial}`)).toContain('not plain HTTP')
  })

  it('runs a command in a service, and says what is wrong with a target', async () => {
    await sendInput(ann, 'ssh photos.web@garden')
    expect(await ann.run('ssh photos.db@garden true')).toMatch(/mycelium: .*db/)
    expect(await ann.run('ssh -W absent:22 garden')).toContain('there is no project or VM absent')
  })

  it('ends a shell with its key, and stops listening when it is switched off', async () => {
    const terminal = await openShell(ann)
    await local('ssh remove ann/ssh.laptop')
    expect(await terminal.exited).toBe(255)
    await expect(local('ssh remove ann/login.invited')).rejects.toThrow('there is no SSH key')
    await local('ssh off')
    await vi.waitFor(async () => expect(await ann.run('ssh garden')).toContain('refused'), PATIENCE)
  })
})
