// A PKCS #11 library in front of SoftHSM with the limits of other tokens: it opens only read-write sessions, as AWS
// CloudHSM does, and finds nothing by CKA_EC_POINT, as YubiHSM does.
#include <dlfcn.h>
#include <p11-kit/pkcs11.h>

namespace {

CK_FUNCTION_LIST* real = nullptr;
CK_FUNCTION_LIST strict;

CK_RV OpenSession(CK_SLOT_ID slot, CK_FLAGS flags, void* data, CK_NOTIFY notify, CK_SESSION_HANDLE* session) {
  if ((flags & CKF_RW_SESSION) == 0) return CKR_FUNCTION_FAILED;
  return real->C_OpenSession(slot, flags, data, notify, session);
}

CK_RV FindObjectsInit(CK_SESSION_HANDLE session, CK_ATTRIBUTE* wanted, CK_ULONG count) {
  char label[] = "absent";
  CK_ATTRIBUTE nothing{CKA_LABEL, label, sizeof(label)};
  for (CK_ULONG i = 0; i < count; ++i) {
    if (wanted[i].type == CKA_EC_POINT) return real->C_FindObjectsInit(session, &nothing, 1);
  }
  return real->C_FindObjectsInit(session, wanted, count);
}

}  // namespace

extern "C" [[gnu::visibility("default")]] CK_RV C_GetFunctionList(CK_FUNCTION_LIST** list) {
  void* const library = dlopen("/usr/lib/softhsm/libsofthsm2.so", RTLD_NOW);
  if (library == nullptr) return CKR_GENERAL_ERROR;
  const CK_RV status = reinterpret_cast<CK_C_GetFunctionList>(dlsym(library, "C_GetFunctionList"))(&real);
  if (status != CKR_OK) return status;
  strict = *real;
  strict.C_OpenSession = OpenSession;
  strict.C_FindObjectsInit = FindObjectsInit;
  *list = &strict;
  return CKR_OK;
}
