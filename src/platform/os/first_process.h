// Running as process 1, as the command of a container does.
#pragma once

namespace grapevine::runtime {

// The kernel drops the signals for which process 1 has no handler, and makes it the parent of all orphans. So process 1
// starts the program again as its child, passes signals on, reaps orphans, and exits with the child's status, or 128
// plus the signal that has ended it. The call returns in every other process, and if no child can be started.
// Call it in `main`, before any thread starts.
void SuperviseIfFirstProcess(char** argv);

}  // namespace grapevine::runtime
