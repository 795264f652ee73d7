/** The IPC handler through which the sender and receiver processes take commands. */
export interface Question<Order> {
  readonly id: number
  readonly order: Order
}

export type Answer =
  | { readonly id: number; readonly report: unknown }
  | { readonly id: number; readonly failure: string }
  /** Not asked for. */
  | { readonly event: string }

/** Answers questions of the parent, several at a time, until it goes. */
export function answerParent<Order>(answer: (order: Order) => Promise<unknown>): void {
  process.on('message', ({ id, order }: Question<Order>) => {
    answer(order).then(
      (report) => tellParent({ id, report }),
      (error: unknown) => {
        tellParent({ id, failure: error instanceof Error ? String(error.stack) : String(error) })
      },
    )
  })
  process.once('disconnect', () => process.exit())
}

export function tellParent(message: Answer): void {
  process.send?.(message)
}
