/** The child process that sends one mail. */
import { json } from 'node:stream/consumers'
import { EXIT_FAILED, EXIT_OK } from '@mycelium/component'
import { type CommandContext, inOneLine } from '@mycelium/component/cli'
import { messageOf } from '@mycelium/interface/errors'
import { openSocket } from '@mycelium/interface/net'
import { createTransport } from 'nodemailer'
import { DELIVERY_MS_MAX } from '../../constants.ts'
import type { AlertMessage } from '../../core/alert-message.ts'
import type { Target } from './commands.ts'

/** The ports for mail submission (RFC 8314, section 3.3). */
const PORTS = { implicitTls: 465, startTls: 587 } as const
const FAILURE_CHARS_MAX = 300
/** The replies by which Outlook.com and Microsoft 365 refuse every password. */
const NO_PASSWORDS = /\b5\.7\.(?:139|30) .*(?:is disabled|not supported)/
const NO_PASSWORDS_REMEDY =
  'Microsoft accepts no password for this mailbox, and OAuth is not supported, so send through ' +
  'another mail provider'

interface Mail {
  readonly target: Target
  readonly message: AlertMessage
}

/** Reads the mail from standard input, and prints why it was not sent. Returns the exit code. */
export async function sendMail(context: Pick<CommandContext, 'print'>): Promise<number> {
  try {
    // SAFETY: the input comes from the daemon that has started this process.
    await submit((await json(process.stdin)) as Mail)
    return EXIT_OK
  } catch (error) {
    const said = messageOf(error).trim()
    const why = NO_PASSWORDS.test(said) ? `${NO_PASSWORDS_REMEDY}: ${said}` : said
    context.print(inOneLine(why).slice(0, FAILURE_CHARS_MAX))
    return EXIT_FAILED
  }
}

async function submit({ target: { url, login, to = [], from }, message }: Mail): Promise<void> {
  const { protocol, hostname, port } = new URL(url)
  const secure = protocol === 'smtps:'
  const server = {
    host: hostname.replace(/^\[(.*)]$/, '$1'),
    port: Number(port) || (secure ? PORTS.implicitTls : PORTS.startTls),
  }
  const transport = createTransport({
    ...server,
    secure,
    // These timeouts end the process even if its daemon has died.
    connection: await openSocket(server, { signal: AbortSignal.timeout(DELIVERY_MS_MAX) }),
    connectionTimeout: DELIVERY_MS_MAX,
    socketTimeout: DELIVERY_MS_MAX,
    // A password never travels in plaintext.
    ...(login && { requireTLS: true, auth: { user: login.user, pass: login.password } }),
  })
  const address = from ?? (login?.user.includes('@') ? login.user : to[0]) ?? ''
  const { rejected = [] } = await transport.sendMail({
    from: { name: 'Mycelium', address },
    to,
    subject: message.title,
    text: message.text,
    headers: { 'Auto-Submitted': 'auto-generated' },
  })
  // An alert that has reached some recipients is not sent again, so only a test fails for this.
  if (rejected.length > 0 && message.state === 'test')
    throw new Error(`the server refused ${rejected.join(', ')}`)
}
