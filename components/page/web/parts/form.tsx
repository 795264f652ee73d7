/** Labelled inputs, and the state of a form that is being sent. */
import type { ComponentChildren, VNode } from 'preact'
import { useId, useState } from 'preact/hooks'

/** Returns the text of a field by its name. */
export type Fields = (name: string) => string

export function fieldsOf(event: Event): Fields {
  event.preventDefault()
  const data = new FormData(event.currentTarget as HTMLFormElement)
  return (name) => String(data.get(name) ?? '')
}

interface FieldProps {
  readonly label: string
  readonly name: string
  readonly hint?: ComponentChildren
  readonly defaultValue?: string | undefined
  readonly isOptional?: boolean
  /** Makes it a choice between values, each with its text. */
  readonly options?: readonly (readonly [value: string, text: string])[]
  /** Makes it a text area. */
  readonly rows?: number
  readonly autocomplete?: 'username' | 'current-password' | 'new-password' | 'off'
  readonly placeholder?: string
  readonly pattern?: string
}

/** Selects an option once. As a property, each render would undo the person's choice. */
function select(option: HTMLOptionElement | null): void {
  if (option) option.defaultSelected = true
}

export function Field({ label, hint, isOptional, options, rows, ...input }: FieldProps): VNode {
  const [id, [initial]] = [useId(), useState(input.defaultValue)]
  const common = { id, required: !isOptional, 'aria-describedby': hint ? `${id}-hint` : undefined }
  const text = {
    autocomplete: 'off',
    ...input,
    ...common,
    autocapitalize: 'none',
    spellcheck: false,
  } as const
  const control = (): VNode => {
    if (rows) return <textarea {...text} rows={rows} wrap="off" />
    if (input.autocomplete?.endsWith('password')) return <input {...text} type="password" />
    if (!options) return <input {...text} type="text" />
    return (
      <select {...common} name={input.name}>
        {options.map(([value, shown]) => (
          <option value={value} ref={value === initial ? select : null}>
            {shown}
          </option>
        ))}
      </select>
    )
  }
  return (
    <div class="field">
      <label for={id}>{label}</label>
      {control()}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  )
}

export function NewPassword(): VNode {
  return (
    <Field
      label="New password"
      name="newPassword"
      autocomplete="new-password"
      pattern=".{10,256}"
      hint="It needs at least 10 characters."
    />
  )
}

interface Task {
  readonly isBusy: boolean
  readonly error?: Error
  /** Runs `work`, unless earlier work is still running. */
  readonly start: (work: () => Promise<unknown>) => void
}

export function useTask(): Task {
  const [state, setState] = useState<Omit<Task, 'start'>>({ isBusy: false })
  const start: Task['start'] = (work) => {
    if (state.isBusy) return
    setState({ isBusy: true })
    work().then(
      () => setState({ isBusy: false }),
      (error: Error) => setState({ isBusy: false, error }),
    )
  }
  return { ...state, start }
}
