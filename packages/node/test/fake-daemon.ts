/** An admin socket that answers each command with a value made from its output schema. */
import { once } from 'node:events'
import { mkdirSync } from 'node:fs'
import { createServer, type IncomingMessage } from 'node:http'
import { dirname } from 'node:path'
import type { Duplex } from 'node:stream'
import { json } from 'node:stream/consumers'
import { FramedSocket } from '@mycelium/component/conversation'
import * as z from 'zod'
import { BUILT_IN } from '../src/composition.ts'

type Schema = z.core.JSONSchema.JSONSchema

/** Further requests of one command line fail, which ends a command that polls. */
const REQUESTS_MAX = 4

/** A process needs three nodes. */
const LIST_LENGTH = 3

export interface Script {
  /** The content of every string in the answers. */
  readonly text: string
  /** If true, every command fails. */
  readonly fails?: boolean
  /** The values of the fields with these names, in every answer. `undefined` omits a field. */
  readonly fields?: Readonly<Record<string, unknown>>
}

export class FakeDaemon implements Disposable {
  /** The commands and inputs since {@link play}. */
  requests: (readonly [name: string, input: unknown])[] = []
  #script: Script = { text: '' }
  readonly #server = createServer((request, response) => {
    void json(request)
      .catch(() => ({}))
      .then((input) => {
        const [status, body] = this.#answer(request, input)
        response.writeHead(status).end(JSON.stringify(body))
      })
  }).on('connect', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    this.#converse(request, socket, head).catch(() => socket.destroy())
  })

  async listen(path: string): Promise<void> {
    mkdirSync(dirname(path), { recursive: true })
    await once(this.#server.listen(path), 'listening')
  }

  play(script: Script): void {
    this.#script = script
    this.requests = []
  }

  [Symbol.dispose](): void {
    this.#server.close()
  }

  #answer({ url = '' }: IncomingMessage, input: unknown): [status: number, body: object] {
    const { text, fails = false, fields = {} } = this.#script
    const name = url.replace('/v1/commands/', '')
    if (!BUILT_IN.commands.has(name)) return [404, {}]
    if (this.requests.push([name, input]) > REQUESTS_MAX || fails)
      return [500, { error: { code: text, message: text, causes: [text] } }]
    const schema = z.toJSONSchema(outputOf(name), { unrepresentable: 'any' })
    const sample = JSON.stringify(sampleOf(schema, text, true), (key, value: unknown) =>
      Object.hasOwn(fields, key) ? fields[key] : value,
    )
    return [200, JSON.parse(sample) as object]
  }

  async #converse(request: IncomingMessage, socket: Duplex, head: Buffer): Promise<void> {
    socket.write('HTTP/1.1 200 OK\r\n\r\n')
    const frames = new FramedSocket(socket, head)
    const [status, body] = this.#answer(request, await frames.receive())
    if (status !== 200) return await frames.write('failure', { ...body, status })
    const { text } = this.#script
    await frames.send({ type: 'progress', line: text, progress: text })
    if (request.url?.endsWith('project.logs') === true)
      await frames.send({ type: 'log', service: text, stream: 'stdout', line: text })
    if (request.url?.endsWith('task.map') === true)
      await frames.send({ index: 0, error: { code: text, message: text } })
    await frames.write('result', body)
  }
}

/** The result of `status` also has the fields of all components. */
function outputOf(name: string): z.ZodType {
  const { output } = BUILT_IN.command(name).spec
  if (name !== 'status') return output
  const fields = BUILT_IN.components.flatMap(({ status }) => Object.entries(status?.fields ?? {}))
  return (output as z.ZodObject).extend(Object.fromEntries(fields))
}

/**
 * Returns a value with the shape of a schema. It ignores the patterns of strings, as a client does.
 *
 * @param isFirst - whether to take the first of several choices and all optional fields, or the
 * last and none. A list has items of both sorts.
 */
function sampleOf(schema: Schema, text: string, isFirst: boolean): unknown {
  const at = isFirst ? 0 : -1
  const choice = (schema.anyOf ?? schema.oneOf)?.at(at)
  if (choice !== undefined) return sampleOf(choice, text, isFirst)
  if ('const' in schema) return schema.const
  if (schema.enum !== undefined) return schema.enum.at(at)
  if (schema.type === 'boolean') return isFirst
  if (schema.type === 'integer' || schema.type === 'number') return 1
  if (schema.type === 'null') return null
  if (schema.type === 'array') {
    const items = (schema.prefixItems ?? Array(LIST_LENGTH).fill(schema.items)) as Schema[]
    return items.map((item, index) => sampleOf(item, text, isFirst && index === 0))
  }
  if (schema.type !== 'object') return text
  const { properties = { [text]: schema.additionalProperties ?? {} }, required = [] } = schema
  const fields = Object.entries(properties).filter(([key]) => isFirst || required.includes(key))
  return Object.fromEntries(
    fields.map(([key, field]) => [key, sampleOf(field as Schema, text, isFirst)]),
  )
}
