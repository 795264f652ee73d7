/**
 * The minimum work that any Node member must do for a put: `node floor-member.ts FILE KEY PORT
 * [FOLLOWER...]`. The leader forwards a message to its followers, writes it durably in parallel,
 * and responds when it is on two disks. A follower responds when it is on its own disk. There is no
 * Raft, key index, encoding or concurrency.
 */
import { constants, openSync, write, writeSync } from 'node:fs'
import { dialFloor, listenFloor, MESSAGE_BYTES, onMessages } from './floor-link.ts'

/** The file is a ring of this many slots, pre-zeroed like our log. */
const SLOTS = 50_000

const [path = '', key = '', port = '', ...ports] = process.argv.slice(2)
const file = openSync(path, constants.O_CREAT | constants.O_WRONLY | constants.O_DSYNC, 0o600)
writeSync(file, Buffer.alloc(SLOTS * MESSAGE_BYTES))
const followers = await Promise.all(ports.map((one) => dialFloor(Number(one), key)))
const needed = followers.length > 0 ? 2 : 1

listenFloor(Number(port), key, (socket) => {
  const waiting: Buffer[] = []
  const unwritten: Buffer[] = []
  /** The number of messages on each disk. The last entry is this member's. */
  const durable = [...followers, file].map(() => 0)
  let answered = 0
  const count = (disk: number): void => {
    durable[disk] = (durable[disk] ?? 0) + 1
    if (durable.filter((messages) => messages > answered).length < needed) return
    answered++
    socket.write(waiting.shift() ?? '')
  }
  const writeNext = (): void => {
    const [message] = unwritten
    if (message === undefined) return
    const position = ((durable.at(-1) ?? 0) % SLOTS) * MESSAGE_BYTES
    write(file, message, 0, MESSAGE_BYTES, position, (error) => {
      if (error !== null) throw error
      unwritten.shift()
      count(followers.length)
      writeNext()
    })
  }
  followers.forEach((follower, disk) => onMessages(follower, () => count(disk)))
  onMessages(socket, (message) => {
    for (const follower of followers) follower.write(message)
    waiting.push(message)
    if (unwritten.push(message) === 1) writeNext()
  })
})
