/** usage: remount.ts BUNDLE FOLDER, as the first process of a PID and a mount namespace */
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { FaultyDisk } from '../../../components/drills/src/drill/sick/faulty-disk.ts'
import { until } from '../../../components/drills/src/drill/until.ts'

const [bundle = '', folder = ''] = process.argv.slice(2)
process.argv[1] = bundle

const disk = (await FaultyDisk.createAll([join(folder, 'disk')]))[0]!
const holder = spawn('unshare', ['--mount', 'sh', '-c', 'echo; exec cat'])
await once(holder.stdout, 'data')
await assert.rejects(disk.remount(), /still in use/)
holder.stdin.end()
const wait = { signal: new AbortController().signal, timeoutMs: 60_000, what: 'the remount' }
await until(() => disk.remount().then(() => undefined, String), wait)
writeFileSync(join(disk.folder, 'file'), '')
process.exit(0)
