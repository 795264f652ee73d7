/**
 * A client of the guest's shell that uploads, copies, overwrites and reads files of random bytes
 * on several connections at once. Before it replaces a file, and at the end, it has the guest read
 * the file from its disk, and compares it with what the guest has acknowledged.
 *
 * usage: file-client.ts ADDRESS PORT WORKERS
 */
import { createHash, randomBytes, randomInt } from 'node:crypto'
import { connect } from 'node:net'
import { buffer } from 'node:stream/consumers'
import type { ClientCommand, ClientReport } from '../network/client-protocol.ts'

const FILES_PER_WORKER = 4
const FILE_BYTES = { min: 64 * 1_024, max: 1_536 * 1_024 } as const
const BLOCK_BYTES = 4_096
const DONE = 'done\n'
const DROP_CACHE = 'sync && echo 1 >/proc/sys/vm/drop_caches'

const [host = '', port = '', workerCount = ''] = process.argv.slice(2)
/** The content of each file, as the guest has acknowledged it. */
const files = new Map<string, Buffer>()
const problems: string[] = []
let answered = 0
let answeredAt = performance.now()
let gapMs = 0
let reportAt = Infinity
let isEnding = false

function report(): void {
  process.send?.({ answered, gapMs, problems } satisfies ClientReport)
  gapMs = 0
  reportAt = Infinity
}

/** Runs a script in the guest, and returns its output. */
async function run(script: string, input: Uint8Array = new Uint8Array()): Promise<Buffer> {
  const socket = connect({ host, port: Number(port), noDelay: true })
  socket.end(Buffer.concat([Buffer.from(`cd /data && ${script} && echo done\n`), input]))
  const output = await buffer(socket)
  if (output.subarray(-DONE.length).toString() === DONE) return output.subarray(0, -DONE.length)
  throw new Error(`${script} has failed: ${output.subarray(-200).toString()}`)
}

/** Reads a file from the disk, in the guest or by a download. */
async function check(name: string): Promise<void> {
  const content = files.get(name)
  if (content === undefined) return
  const isDownload = randomInt(3) === 0
  const sum = `${createHash('md5').update(content).digest('hex')}  ${name}\n`
  const output = await run(`${DROP_CACHE} && ${isDownload ? 'cat' : 'md5sum'} ${name}`)
  if (!output.equals(isDownload ? content : Buffer.from(sum))) throw new Error(`${name} differs`)
}

async function upload(name: string): Promise<void> {
  const content = randomBytes(randomInt(FILE_BYTES.min, FILE_BYTES.max))
  // A trim makes holes, which the hosts' disks treat differently from overwritten blocks.
  const trim = randomInt(8) === 0 ? `rm -f ${name} && sync && fstrim / && ` : ''
  await run(`${trim}cat >${name}`, content)
  files.set(name, content)
}

/** The source comes from the disk or from the page cache. */
async function copy(name: string, source: string): Promise<void> {
  const content = files.get(source)
  if (content === undefined) return await upload(name)
  await run(`${randomInt(2) === 0 ? `${DROP_CACHE} && ` : ''}cp ${source} ${name}`)
  files.set(name, Buffer.from(content))
}

/**
 * Swaps the starts of two files in place, by way of a copy in memory. Pages then equal blocks that
 * have just been overwritten, and blocks equal pages that have just been freed.
 */
async function swap(name: string, other: string): Promise<void> {
  const [mine, others] = [files.get(name), files.get(other)]
  if (mine === undefined || others === undefined) return await upload(name)
  const count = randomInt(1, Math.floor(Math.min(mine.length, others.length) / BLOCK_BYTES) + 1)
  const move = (from: string, to: string): string =>
    `dd if=${from} of=${to} bs=${count * BLOCK_BYTES} count=1 conv=notrunc,fsync status=none`
  const spare = `/dev/shm/${name}`
  await run([move(name, spare), move(other, name), move(spare, other), `rm ${spare}`].join(' && '))
  const kept = Buffer.from(mine.subarray(0, count * BLOCK_BYTES))
  others.copy(mine, 0, 0, kept.length)
  kept.copy(others)
}

async function work(worker: number): Promise<void> {
  const nameOf = (index: number): string => `${worker}-${index % FILES_PER_WORKER}`
  for (let index = 0; !isEnding; index++) {
    const [name, other] = [nameOf(index), nameOf(index + randomInt(1, FILES_PER_WORKER))]
    await check(name)
    const changes = [upload, upload, copy, copy, swap] as const
    await changes[randomInt(changes.length)]?.(name, other)
    gapMs = Math.max(gapMs, performance.now() - answeredAt)
    answeredAt = performance.now()
    if (++answered >= reportAt) report()
  }
  for (let index = 0; index < FILES_PER_WORKER; index++) await check(nameOf(index))
}

const workers = Array.from({ length: Number(workerCount) }, (_, worker) =>
  work(worker).catch((error: Error) => {
    problems.push(error.message)
    if (reportAt < Infinity) report()
  }),
)
process.on('message', (command: ClientCommand) => {
  if (command.type === 'read all') {
    isEnding = true
    void Promise.all(workers).then(report)
  } else if (command.count === 0 || problems.length > 0) report()
  else reportAt = answered + command.count
})
process.on('disconnect', () => process.exit())
