/** Every change goes through this dialog: its plan, a confirmation, its progress and its result. */
import type { ComponentChildren, VNode } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import type { CallOptions } from '../client/commands.ts'
import { NoContactError } from '../client/http.ts'
import { refresh } from '../client/use-command.ts'
import { sentence } from '../core/text.ts'
import { fieldsOf, useTask } from '../parts/form.tsx'
import { Failure } from '../parts/layout.tsx'
import { Output } from '../parts/output.tsx'
import type { Action, Plan } from './action.tsx'

const PROGRESS_LINES_MAX = 500
const RUNNING = 'This may take a while. If you close it, it goes on and reports back.'
const LOST = 'The connection has ended, so the outcome is not known. Check it before you try again.'

export function ActionDialog(props: {
  readonly action: Action
  readonly onClose: () => void
}): VNode {
  const { action, onClose } = props
  const [dialog, titleId] = [useRef<HTMLDialogElement>(null), useId()]
  const [plan, setPlan] = useState<Plan>()
  const [outcome, setOutcome] = useState<ComponentChildren>()
  const [progress, setProgress] = useState<readonly string[]>([])
  const { isBusy, error, start } = useTask()
  const onMessage: CallOptions['onMessage'] = ({ line }) =>
    line && setProgress((lines) => [...lines, line].slice(-PROGRESS_LINES_MAX))
  const options = { isDetached: true, onMessage }
  const makePlan = async (): Promise<void> => {
    setPlan(undefined)
    setPlan(await action.plan(options))
    setProgress([])
  }
  useLayoutEffect(() => start(makePlan), [])
  // It also opens again when an action ends after it was closed.
  useLayoutEffect(() => {
    if (!dialog.current?.open) dialog.current?.showModal()
    dialog.current?.querySelector('h2')?.focus()
  }, [isBusy])
  const submit = (event: Event): void => {
    const fields = fieldsOf(event)
    // A failed action may have done a part, so its plan no longer holds.
    if (error) start(makePlan)
    else start(async () => setOutcome(await plan?.run?.(options, fields).finally(refresh)))
  }
  const closed = (): void => {
    // The button that had the focus may be gone.
    if (!document.activeElement?.closest('main')) document.querySelector('main')?.focus()
    if (!plan || !isBusy) onClose()
  }
  const isLost = plan !== undefined && error instanceof NoContactError
  const shown = isBusy || outcome || error ? undefined : plan
  return (
    <dialog ref={dialog} aria-labelledby={titleId} onClose={closed}>
      <form onSubmit={submit}>
        <h2 id={titleId} tabIndex={-1}>
          {action.title}
        </h2>
        {progress.length > 0 && !outcome && <Output label="Progress" lines={progress} follows />}
        <div class="stack" aria-live="polite">
          {shown?.body}
          {shown?.warnings?.map((line) => (
            <p class="note warn">{sentence(line)}</p>
          ))}
          {outcome}
          {isBusy && <p class="busy">{plan ? RUNNING : 'Making the plan…'}</p>}
          {isLost && <p class="note warn">{LOST}</p>}
        </div>
        {!isLost && <Failure error={error} />}
        <div class="buttons">
          <button type="button" onClick={() => dialog.current?.close()}>
            {shown?.run ? 'Cancel' : 'Close'}
          </button>
          {error && !isLost && <button>Try again</button>}
          {shown?.run && (
            <button class={shown.isDangerous ? 'danger' : 'primary'}>{action.label}</button>
          )}
        </div>
      </form>
    </dialog>
  )
}
