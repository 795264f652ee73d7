/** The routes below `/login/`, which exchange a code, a password or a passkey for a key. */
import { codeOf, examine, namespaceName, NotReadyError, UsageError } from '@mycelium/component'
import { withTimeout } from '@mycelium/interface/system'
import * as z from 'zod'
import type { Context } from '../context.ts'
import { type Exchange, readJson } from './exchange.ts'

const BODY_BYTES_MAX = 8_192
/** How long a login may wait for the shared state. It outlasts an election. */
const LOGIN_MS_MAX = 15_000
/** The errors that a stranger may read. Others can name machines and paths. */
const PUBLIC_CODES = ['ERR_NODE_USAGE', 'ERR_NODE_FORBIDDEN', 'ERR_NODE_CONFLICT']

const text = z.string()
/** Phones capitalize the first letter, and add a space after a word. */
const credentials = z.object({
  name: text.trim().toLowerCase().pipe(namespaceName),
  password: text,
})
const withCode = credentials.extend({ code: text })
const assertion = z.object({ id: text, clientData: text, authenticatorData: text, signature: text })

export async function logIn(context: Context, exchange: Exchange, way: string): Promise<object> {
  const { access, clock, logger } = context
  const logins = await access.logins()
  const body = await readJson(exchange, BODY_BYTES_MAX)
  if (way === 'ways') return { hasPeople: logins.hasPeople }
  if (way === 'challenge') return { challenge: logins.challenge(exchange.address) }
  const attempt = async (signal: AbortSignal): Promise<string> => {
    const client = { address: exchange.address, signal }
    if (way === 'code') return await logins.byCode(parse(withCode, body), client)
    if (way === 'passkey') return await logins.byPasskey(parse(assertion, body), client)
    return await logins.byPassword(parse(credentials, body), client)
  }
  try {
    return { secret: await withTimeout({ clock, ms: LOGIN_MS_MAX }, attempt) }
  } catch (cause) {
    if (PUBLIC_CODES.includes(codeOf(cause))) throw cause
    logger.log('info', 'a login could not be checked', { error: String(cause) })
    throw new NotReadyError('the network cannot store a login now, as when it has no majority', {
      cause,
      fix: 'try again, or run mycelium status on a machine',
    })
  }
}

function parse<Schema extends z.ZodType>(schema: Schema, body: unknown): z.output<Schema> {
  const { data, complaint } = examine(schema, body)
  if (complaint !== undefined) throw new UsageError(complaint)
  return data
}
