/** What an action on the network consists of. dialog.tsx takes a person through it. */
import { type ComponentChildren, createContext, type VNode } from 'preact'
import { useContext } from 'preact/hooks'
import type { CallOptions } from '../client/commands.ts'
import { sentence } from '../core/text.ts'
import type { Fields } from '../parts/form.tsx'

export interface Plan {
  /** What will happen, and the fields that the person fills in. */
  readonly body: ComponentChildren
  readonly warnings?: readonly string[]
  /** True if it loses data, or stops a service. */
  readonly isDangerous?: boolean
  /** Carries the plan out, and returns what to show then. It is absent if that is impossible. */
  readonly run?: ((options: CallOptions, fields: Fields) => Promise<ComponentChildren>) | undefined
}

export interface Action {
  /** The text of its buttons. */
  readonly label: string
  readonly title: string
  /** Makes the plan, and changes nothing. */
  readonly plan: (options: CallOptions) => Plan | Promise<Plan>
}

/** Opens the dialog. It belongs to the root, since an action may remove its own button. */
export const OpenAction = createContext<(action: Action) => void>(() => {})

export function ActionButton({ action }: { readonly action: Action }): VNode {
  const open = useContext(OpenAction)
  return (
    <button type="button" aria-haspopup="dialog" onClick={() => open(action)}>
      {action.label}
    </button>
  )
}

export function Steps({ of }: { readonly of: readonly string[] }): VNode {
  return (
    <ul>
      {of.map((line) => (
        <li>{sentence(line)}</li>
      ))}
    </ul>
  )
}
