// Defines the other functions of p11-kit that GnuTLS refers to. GnuTLS calls them only for "pkcs11:" URLs, and
// Grapevine gives it none: keys in tokens sign through http/delegating_credentials.h.
#include <cstdio>
#include <cstdlib>

namespace {

[[noreturn]] void AbortIn(const char* function) {
  std::fprintf(stderr, "grapevine: GnuTLS has called %s, which this build does not contain\n", function);
  std::abort();
}

}  // namespace

#define GRAPEVINE_UNUSED(function) \
  extern "C" void function() { AbortIn(#function); }

GRAPEVINE_UNUSED(p11_kit_config_option)
GRAPEVINE_UNUSED(p11_kit_message)
GRAPEVINE_UNUSED(p11_kit_module_get_flags)
GRAPEVINE_UNUSED(p11_kit_module_get_name)
GRAPEVINE_UNUSED(p11_kit_modules_load)
GRAPEVINE_UNUSED(p11_kit_pin_file_callback)
GRAPEVINE_UNUSED(p11_kit_pin_get_length)
GRAPEVINE_UNUSED(p11_kit_pin_get_value)
GRAPEVINE_UNUSED(p11_kit_pin_new_for_string)
GRAPEVINE_UNUSED(p11_kit_pin_register_callback)
GRAPEVINE_UNUSED(p11_kit_pin_request)
GRAPEVINE_UNUSED(p11_kit_pin_unref)
GRAPEVINE_UNUSED(p11_kit_pin_unregister_callback)
GRAPEVINE_UNUSED(p11_kit_space_strdup)
GRAPEVINE_UNUSED(p11_kit_space_strlen)
GRAPEVINE_UNUSED(p11_kit_uri_format)
GRAPEVINE_UNUSED(p11_kit_uri_free)
GRAPEVINE_UNUSED(p11_kit_uri_get_attribute)
GRAPEVINE_UNUSED(p11_kit_uri_get_attributes)
GRAPEVINE_UNUSED(p11_kit_uri_get_module_info)
GRAPEVINE_UNUSED(p11_kit_uri_get_pin_source)
GRAPEVINE_UNUSED(p11_kit_uri_get_pin_value)
GRAPEVINE_UNUSED(p11_kit_uri_get_token_info)
GRAPEVINE_UNUSED(p11_kit_uri_match_module_info)
GRAPEVINE_UNUSED(p11_kit_uri_match_token_info)
GRAPEVINE_UNUSED(p11_kit_uri_new)
GRAPEVINE_UNUSED(p11_kit_uri_parse)
GRAPEVINE_UNUSED(p11_kit_uri_set_attribute)
