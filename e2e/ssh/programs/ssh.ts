/**
 * usage: ssh.ts BUNDLE FOLDER, as the first process of a PID and a network namespace
 *
 * A laptop uses `ssh` and `docker` on a project, at the network's address of two machines.
 */
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { DrillLan } from '@mycelium/drills/testing'
import { ENGINE_PORT, prepareContainerArchive, prepareDebianProgram } from '@mycelium/images'
import { SshClient } from '@mycelium/test-support/ssh-client'
import { addDocker, COMPOSE, DROPBEAR, openShell, sendInput, useDocker } from '../uses.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle
const note = (line: string): void => console.log(`${process.uptime().toFixed(1)} s: ${line}`)
const lan = await DrillLan.form({ folder, signal: new AbortController().signal, note }, 3)
const { laptop, nodes, formation } = lan
const mycelium = (line: string): Promise<string> => nodes[0].type(line.split(' '))
const audits = () => Promise.all(nodes.map((node) => node.type(['audit', 'show'])))

const shown = await mycelium('ssh on')
note(shown)
const [knownHosts] = /\[drill.local\].*/.exec(shown) ?? assert.fail('there is no shared address')
const ann = new SshClient(join(folder, 'ann'), { knownHosts, prefix: laptop.prefix })
await mycelium('person add ann --grant default=admin')
await mycelium(`ssh add ann ${ann.key}.pub`)
await addDocker(ann)
const until = (line: string, expected: RegExp) =>
  formation.wait(async () => {
    const output = await ann.run(line)
    return expected.test(output) ? undefined : output
  }, line)
await until('ssh api@garden call access.whoami', /"ann"/)

writeFileSync(join(ann.folder, 'compose.yaml'), `${COMPOSE}    ports: ['22:22']\n`)
const { archivePath } = await prepareContainerArchive('busybox')
// A deploy that starts the service would wait for port 22, whose server comes later.
await mycelium(`deploy ${ann.folder} --archive ${archivePath} --standbys 0 --cpus 1 --no-start`)
await mycelium('start photos')
note('deployed')
await useDocker(ann, async () => (await audits()).join())
note('docker works')
await sendInput(ann, 'ssh photos.web@garden')
note('a command has read 20 MiB')

const terminal = await openShell(ann)
for (const line of ['page on', 'page off']) await mycelium(line)
terminal.type('echo $((6 * 7))\n')
await terminal.until(/^42$/m)
note('a terminal has outlasted the page')

const [, , libraries] = (await prepareDebianProgram(DROPBEAR)).command
const setUp = 'umask 077; mkdir /root/.ssh /etc/dropbear; cat > /root/.ssh/authorized_keys'
const started = await ann.run(`docker cp -q ${join(libraries!, '../..')}/. photos-web-1:/usr
  ssh photos.web@garden '${setUp}' < key.pub
  docker exec -d photos-web-1 /usr/${DROPBEAR.path} -FRs`)
assert.equal(started, '')
await until('ssh -o StrictHostKeyChecking=accept-new -J garden root@photos env', /SSH_CONNECTION/)
assert.match(await ann.run(`ssh -W photos:${ENGINE_PORT} garden`), /is a private port/)
assert.match(await ann.run(`ssh -W ${laptop.address}:22 garden`), /open failed.*name/)
assert.match((await audits()).join(), /vm-connect.*port=22/)
note("the guest's own server answers")

await mycelium('person set ann --grant default=read')
note('the role is revoked')
assert.equal(await terminal.exited, 255)
assert.match(terminal.shown, /ann may not do that/)
note('the terminal has ended')

await nodes[(await audits()).findIndex((log) => log.includes('ssh:login'))]!.failMachine()
await until('ssh -o ConnectTimeout=3 api@garden call access.whoami', /"ann"/)
note('the other machine answers with the same host key')
// Exiting ends the PID namespace, and with it every process that was started.
process.exit(0)
