/* usage: join-lan NAME ADDRESS. Does in a network namespace what the init of a guest does. */
#include <stdio.h>

#include "../../../packages/images/guest/lan.h"

int main(int count, char **words) {
  if (count == 3 && join_lan(words[1], words[2]) == 0) return 0;
  perror("join_lan");
  return 1;
}
