import { FitAddon } from '@xterm/addon-fit'
import { Terminal } from '@xterm/xterm'
import type { VNode } from 'preact'
import { useRef, useState } from 'preact/hooks'
import type { StreamInput } from '../../src/wire.ts'
import { call } from '../client/commands.ts'
import { orderedInput } from '../client/ordered-input.ts'
import { useWork } from '../client/use-command.ts'
import { sentence } from '../core/text.ts'

// oxlint-disable-next-line mycelium/no-program-string -- This only chooses the shell.
const COMMAND = ['sh', '-c', 'command -v bash >/dev/null && exec bash || exec sh']

/** A terminal with a shell in the container of a project's service. */
export function Shell({
  name,
  service,
}: {
  readonly name: string
  readonly service: string
}): VNode {
  const box = useRef<HTMLDivElement>(null)
  const [status, setStatus] = useState('Shift+Tab leaves the terminal.')
  useWork(service, async (signal) => {
    if (box.current === null) return
    const terminal = openTerminal(box.current, signal)
    const size = { rows: terminal.rows, columns: terminal.cols }
    const ended = await call(
      'project.exec',
      { name, service, command: COMMAND, terminal: size },
      {
        signal,
        onBytes: (bytes) => terminal.write(bytes),
        onOpen: (send) => forwardInput(terminal, send, setStatus),
      },
    ).then(
      ({ exitCode }) => `The shell has ended with the code ${exitCode}.`,
      (error: Error) => sentence(error.message),
    )
    if (signal.aborted) return
    terminal.options.disableStdin = true
    setStatus(ended)
  })
  return (
    <>
      <div class="shell">
        <div ref={box} />
      </div>
      <p class="muted" role="status">
        {status}
      </p>
    </>
  )
}

function openTerminal(parent: HTMLElement, signal: AbortSignal): Terminal {
  const { fontFamily } = getComputedStyle(parent)
  const terminal = new Terminal({ fontFamily, fontSize: 13, screenReaderMode: true })
  const fit = new FitAddon()
  terminal.loadAddon(fit)
  terminal.attachCustomKeyEventHandler(({ key, shiftKey }) => !(shiftKey && key === 'Tab'))
  terminal.open(parent)
  fit.fit()
  terminal.focus()
  addEventListener('resize', () => fit.fit(), { signal })
  signal.addEventListener('abort', () => terminal.dispose())
  return terminal
}

function forwardInput(
  terminal: Terminal,
  send: (input: StreamInput) => Promise<unknown>,
  report: (status: string) => void,
): void {
  const pass = orderedInput(send, (error) => report(`Input was lost: ${error.message}`))
  terminal.onResize(({ rows, cols }) => pass({ message: { rows, columns: cols } }))
  terminal.onData((text) => pass(new TextEncoder().encode(text)))
}
