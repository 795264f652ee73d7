import type { ServiceKey } from '@mycelium/component'

/** Who has a source address: a project or VM, or a pod by the name of its Kubernetes namespace. */
export type TaskCaller =
  | {
      readonly kind: 'guest'
      readonly name: string
      readonly namespace?: string | undefined
      readonly belongsTo?: string | undefined
    }
  | { readonly kind: 'pods'; readonly name: string }

export interface TaskApiInit {
  /** The local IPv4 address to listen on. */
  readonly host: string
  /** Identifies a client. The network must keep clients from forging their addresses. */
  readonly callerAt: (address: string) => TaskCaller | undefined
}

export interface TaskApiListener extends AsyncDisposable {
  readonly port: number
}

/** What a component gets that needs `TASKS_SERVICE`. */
export interface TasksOfNode {
  /** Serves the HTTP API of tasks, to callers with a grant. Rejects with the system's error. */
  readonly serveTaskApi: (init: TaskApiInit) => Promise<TaskApiListener>
}

/** The HTTP API by which guests and pods submit tasks. */
export const TASKS_SERVICE: ServiceKey<TasksOfNode> = { name: 'tasks' }
