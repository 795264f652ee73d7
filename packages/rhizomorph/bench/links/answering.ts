/** The IPC handler through which the sender and receiver processes take commands. */
export interface Question<Order> {
  readonly id: number
  readonly order: Order
}

export type Answer =
  | { readonly id: number; readonly report: unknown }
  | { readonly id: number; readonly failure: string }
  /** An unsolicited event. */
  | { readonly event: string }

/** Handles the parent's requests concurrently, and exits when the parent disconnects. */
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
