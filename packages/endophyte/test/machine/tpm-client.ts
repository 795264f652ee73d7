/** Uses the TPM of a paused machine as a driver would, through QEMU's protocol for tests. */
import { connect } from 'node:net'
import { createInterface } from 'node:readline'

/** The registers of the TIS interface for locality 0, and their bits. */
const [ACCESS, STATUS, DATA] = [0xfed4_0000, 0xfed4_0018, 0xfed4_0024]
const [REQUEST_USE, READY, GO, HAS_DATA] = [0x02, 0x40, 0x20, 0x10]
/** These are parts of commands in hexadecimal (TPM 2.0 Library, part 3). */
const [OWNER, COUNTER, NO_PASSWORD] = ['40000001', '01500001', '00000009400000090000000000']

export class TpmClient {
  readonly #socket
  readonly #lines

  /** @param path - the socket of QEMU's option `-qtest` */
  constructor(path: string) {
    this.#socket = connect(path).on('error', () => {})
    this.#lines = createInterface(this.#socket)[Symbol.asyncIterator]()
  }

  async startUp(): Promise<void> {
    await this.#execute('8001', '000001440000')
  }

  async defineCounter(): Promise<void> {
    const index = `000e${COUNTER}000b0002001200000008`
    await this.#execute('8002', `0000012a${OWNER}${NO_PASSWORD}0000${index}`)
  }

  async increment(): Promise<void> {
    await this.#execute('8002', `00000134${OWNER}${COUNTER}${NO_PASSWORD}`)
  }

  async count(): Promise<number> {
    const body = await this.#execute('8002', `0000014e${OWNER}${COUNTER}${NO_PASSWORD}00080000`)
    return Number(body.readBigUInt64BE(6))
  }

  /** Returns the response without its header. Rejects if it is an error. */
  async #execute(tag: string, body: string): Promise<Buffer> {
    const size = (6 + body.length / 2).toString(16).padStart(8, '0')
    await this.#ask(`writeb ${ACCESS} ${REQUEST_USE}`)
    await this.#ask(`writeb ${STATUS} ${READY}`)
    for (const byte of Buffer.from(tag + size + body, 'hex'))
      await this.#ask(`writeb ${DATA} ${byte}`)
    await this.#ask(`writeb ${STATUS} ${GO}`)
    while (((await this.#ask(`readb ${STATUS}`)) & HAS_DATA) === 0);
    const header = await this.#read(10)
    if (header.readUInt32BE(6) !== 0) throw new Error(`the TPM answers ${header.toString('hex')}`)
    return await this.#read(header.readUInt32BE(2) - header.length)
  }

  async #read(length: number): Promise<Buffer> {
    const bytes = Buffer.alloc(length)
    for (let at = 0; at < length; at++) bytes[at] = await this.#ask(`readb ${DATA}`)
    return bytes
  }

  async #ask(line: string): Promise<number> {
    this.#socket.write(`${line}\n`)
    const { value = 'QEMU has ended' } = await this.#lines.next()
    if (!value.startsWith('OK')) throw new Error(value)
    return Number(value.slice(3))
  }
}
