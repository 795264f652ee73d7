/**
 * usage: refusing-disk.ts, in a mount namespace of its own
 *
 * Runs commands on a small disk while it is full or read-only. It prints one JSON object with the
 * exit code and message of each.
 */
import { execFileSync } from 'node:child_process'
import { appendFileSync, mkdirSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { codeOf } from '@mycelium/component'
import { must, mycelium, Place } from '../commands-kit.ts'

const place = new Place()
const disk = place.path('disk')
const at = ['--data-dir', disk]
const said: Record<string, string> = {}

async function run(when: string, command: string, ...more: readonly string[]): Promise<void> {
  const { exitCode, stdout, stderr } = await mycelium(...command.split(' '), ...at, ...more)
  said[`${when}: ${command}`] = `${exitCode} ${stderr}${stdout}`
}

function leaveFree(bytes: number): void {
  rmSync(`${disk}/filler`, { force: true })
  const { bavail, bsize } = statfsSync(disk)
  writeFileSync(`${disk}/filler`, Buffer.alloc(Math.max(0, bavail * bsize - bytes)))
}

function takeAllRoom(): void {
  const { bavail, bsize } = statfsSync(disk)
  try {
    appendFileSync(`${disk}/filler`, Buffer.alloc(bavail * bsize))
  } catch (error) {
    if (codeOf(error) !== 'ENOSPC') throw error
  }
}

async function runWithoutDaemon(when: string): Promise<void> {
  for (const command of ['identity show', 'token list', 'audit show', 'audit verify']) {
    await run(when, command)
  }
  await run(when, 'identity rotate')
  await run(when, 'up', '--listen', '/ip4/127.0.0.1/tcp/0')
}

mkdirSync(disk)
execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=48M', 'none', disk])
try {
  leaveFree(0)
  await run('full', 'init', '--name', 'garden')
  await run('full, new', 'identity show')
  leaveFree(2 ** 20)
  await run('nearly full', 'init', '--name', 'garden')
  leaveFree(Infinity)
  await must('init', '--name', 'garden', ...at)
  leaveFree(0)
  await runWithoutDaemon('full')
  leaveFree(Infinity)
  execFileSync('mount', ['-o', 'remount,ro', disk])
  await runWithoutDaemon('read-only')
  await run('read-only', 'init', '--name', 'garden', '--data-dir', `${disk}/not/yet`)
  const passphrase = ['--passphrase-file', place.put('passphrase', 'long enough')]
  await run('read-only', 'identity backup', place.path('backup'), ...passphrase)
  execFileSync('mount', ['-o', 'remount,rw', disk])

  const daemon = await place.start('disk', { vms: false })
  await must('status', '--wait', ...at)
  await must('audit', 'verify', ...at)
  // Repeat until the audit log needs another page. A daemon that has just started may free space.
  for (let count = 0; count < 80; count++) {
    takeAllRoom()
    await run('running', 'token create')
  }
  await run('running', 'audit show')
  await run('running', 'status')
  leaveFree(Infinity)
  await daemon[Symbol.asyncDispose]()
} finally {
  execFileSync('umount', ['--lazy', disk])
  await place[Symbol.asyncDispose]()
}
process.stdout.write(JSON.stringify(said))
