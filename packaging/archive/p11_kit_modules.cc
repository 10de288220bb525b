// Defines the functions of p11-kit that runtime/token calls, because p11-kit cannot be linked statically. They load a
// PKCS #11 library, and keep it initialised while any login uses it. Any thread may call them.
#include <dlfcn.h>
#include <p11-kit/p11-kit.h>

#include <map>
#include <mutex>

namespace {

struct ModuleUsers {
  std::mutex mutex;
  std::map<CK_FUNCTION_LIST*, int> counts;
};

// The object is never destroyed, since a token's threads may still run while the process exits.
ModuleUsers& Users() {
  static auto* const kUsers = new ModuleUsers;
  return *kUsers;
}

}  // namespace

void p11_kit_be_quiet() {}

// The library is never unloaded, since it may have threads of its own.
CK_FUNCTION_LIST* p11_kit_module_load(const char* module_path, int /*flags*/) {
  void* const library = dlopen(module_path, RTLD_NOW | RTLD_LOCAL | RTLD_NODELETE);
  if (library == nullptr) return nullptr;
  const auto get_functions = reinterpret_cast<CK_C_GetFunctionList>(dlsym(library, "C_GetFunctionList"));
  CK_FUNCTION_LIST* functions = nullptr;
  if (get_functions == nullptr || get_functions(&functions) != CKR_OK) functions = nullptr;
  dlclose(library);
  return functions;
}

void p11_kit_module_release(CK_FUNCTION_LIST* /*module*/) {}

CK_RV p11_kit_module_initialize(CK_FUNCTION_LIST* module) {
  const std::scoped_lock lock(Users().mutex);
  int& users = Users().counts[module];
  if (users == 0) {
    CK_C_INITIALIZE_ARGS arguments{};
    arguments.flags = CKF_OS_LOCKING_OK;
    const CK_RV status = module->C_Initialize(&arguments);
    if (status != CKR_OK && status != CKR_CRYPTOKI_ALREADY_INITIALIZED) return status;
  }
  ++users;
  return CKR_OK;
}

CK_RV p11_kit_module_finalize(CK_FUNCTION_LIST* module) {
  const std::scoped_lock lock(Users().mutex);
  return --Users().counts[module] == 0 ? module->C_Finalize(nullptr) : CKR_OK;
}

// Returns the standard's name of an error that logging in, finding a key or signing can give. Callers add the number.
const char* p11_kit_strerror(CK_RV rv) {
#define GRAPEVINE_NAME(status) \
  case status:                 \
    return #status
  switch (rv) {
    GRAPEVINE_NAME(CKR_ARGUMENTS_BAD);
    GRAPEVINE_NAME(CKR_BUFFER_TOO_SMALL);
    GRAPEVINE_NAME(CKR_CANT_LOCK);
    GRAPEVINE_NAME(CKR_CRYPTOKI_NOT_INITIALIZED);
    GRAPEVINE_NAME(CKR_DATA_LEN_RANGE);
    GRAPEVINE_NAME(CKR_DEVICE_ERROR);
    GRAPEVINE_NAME(CKR_DEVICE_MEMORY);
    GRAPEVINE_NAME(CKR_DEVICE_REMOVED);
    GRAPEVINE_NAME(CKR_FUNCTION_FAILED);
    GRAPEVINE_NAME(CKR_FUNCTION_NOT_SUPPORTED);
    GRAPEVINE_NAME(CKR_GENERAL_ERROR);
    GRAPEVINE_NAME(CKR_HOST_MEMORY);
    GRAPEVINE_NAME(CKR_KEY_FUNCTION_NOT_PERMITTED);
    GRAPEVINE_NAME(CKR_KEY_HANDLE_INVALID);
    GRAPEVINE_NAME(CKR_KEY_TYPE_INCONSISTENT);
    GRAPEVINE_NAME(CKR_MECHANISM_INVALID);
    GRAPEVINE_NAME(CKR_OBJECT_HANDLE_INVALID);
    GRAPEVINE_NAME(CKR_OPERATION_ACTIVE);
    GRAPEVINE_NAME(CKR_PIN_EXPIRED);
    GRAPEVINE_NAME(CKR_PIN_LOCKED);
    GRAPEVINE_NAME(CKR_SESSION_CLOSED);
    GRAPEVINE_NAME(CKR_SESSION_COUNT);
    GRAPEVINE_NAME(CKR_SESSION_HANDLE_INVALID);
    GRAPEVINE_NAME(CKR_SLOT_ID_INVALID);
    GRAPEVINE_NAME(CKR_TOKEN_NOT_PRESENT);
    GRAPEVINE_NAME(CKR_TOKEN_NOT_RECOGNIZED);
    GRAPEVINE_NAME(CKR_USER_NOT_LOGGED_IN);
    GRAPEVINE_NAME(CKR_USER_PIN_NOT_INITIALIZED);
    default:
      return "PKCS #11 error";
  }
#undef GRAPEVINE_NAME
}
