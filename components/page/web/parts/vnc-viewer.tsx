import RFB, { type Channel } from '@novnc/novnc'
import type { VNode } from 'preact'
import { useRef, useState } from 'preact/hooks'
import { call } from '../client/commands.ts'
import { orderedInput } from '../client/ordered-input.ts'
import { untilDue, useWork } from '../client/use-command.ts'
import { sentence } from '../core/text.ts'
import { Card } from './layout.tsx'

const RETRY_MS = { afterEnd: 250, afterError: 3_000 }
const WAITING = 'Waiting for the VM to run…'
const CONNECTED = 'Click the screen to type. Shift+Escape leaves it.'

/** The screen of a VM, with keyboard and pointer. It connects again whenever the VM moves. */
export function VncViewer({ name }: { readonly name: string }): VNode {
  const box = useRef<HTMLDivElement>(null)
  const typeButton = useRef<HTMLButtonElement>(null)
  const [viewer, setViewer] = useState<RFB>()
  const [status, setStatus] = useState(WAITING)
  useWork(name, async (signal) => {
    for (const parent = box.current; parent && !signal.aborted;) {
      const error = await show(name, parent, signal, (connected) => {
        setViewer(connected)
        if (document.activeElement === parent) connected.focus()
      })
      setViewer(undefined)
      setStatus(error ? sentence(error.message) : WAITING)
      await untilDue(error ? RETRY_MS.afterError : RETRY_MS.afterEnd, signal)
    }
  })
  const leave = (event: KeyboardEvent): void => {
    if (!event.shiftKey || event.key !== 'Escape') return
    event.stopPropagation()
    typeButton.current?.focus()
  }
  const actions = (
    <>
      <button ref={typeButton} disabled={!viewer} onClick={() => viewer?.focus()}>
        Use the keyboard
      </button>
      <button disabled={!viewer} onClick={() => viewer?.sendCtrlAltDel()}>
        Send Ctrl-Alt-Del
      </button>
    </>
  )
  return (
    <Card title="Screen of the guest" actions={actions}>
      <div class="vnc" ref={box} tabIndex={-1} onKeyDownCapture={leave} onFocusOut={releaseKeys} />
      <p class="muted" role="status">
        {viewer ? CONNECTED : status}
      </p>
    </Card>
  )
}

/** noVNC releases its keys only when the whole window loses the focus. */
function releaseKeys(): void {
  dispatchEvent(new Event('blur'))
}

/** Shows one connection until it ends, and resolves to its error if it has one. */
async function show(
  name: string,
  parent: HTMLElement,
  signal: AbortSignal,
  onConnect: (viewer: RFB) => void,
): Promise<Error | undefined> {
  const closed = new AbortController()
  const close = (): void => closed.abort()
  signal.addEventListener('abort', close, closed)
  const channel: Channel = {
    ...{ binaryType: 'arraybuffer', protocol: '', send: () => {}, close },
    ...{ onopen: null, onerror: null, onmessage: null, onclose: null },
    readyState: 'open',
  }
  const open = (): void => {
    const viewer = new RFB(parent, channel)
    viewer.scaleViewport = true
    viewer.background = 'none'
    viewer.addEventListener('connect', () => onConnect(viewer))
  }
  const error = await call(
    'vm.screen',
    { name },
    {
      signal: closed.signal,
      onOpen: (send) => (channel.send = orderedInput(send, close)),
      onMessage: open,
      onBytes: ({ buffer }) => channel.onmessage?.({ data: buffer }),
    },
  ).then(
    () => undefined,
    (failure: Error) => (closed.signal.aborted ? undefined : failure),
  )
  channel.readyState = 'closed'
  // The parent keeps the focus for the next connection.
  if (parent.contains(document.activeElement)) parent.focus()
  channel.onclose?.({})
  close()
  return error
}
