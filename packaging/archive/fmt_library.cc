// Compiles the part of {fmt} that its shared library has, because Debian has no static one.
#include <fmt/format-inl.h>

#include <locale>

#if FMT_VERSION / 10000 <= 10  // Debian 12 has version 9, and Debian 13 version 10. The list differs in later ones.
namespace fmt::detail {

template dragonbox::decimal_fp<double> dragonbox::to_decimal(double) noexcept;
template dragonbox::decimal_fp<float> dragonbox::to_decimal(float) noexcept;
template std::locale locale_ref::get<std::locale>() const;
template thousands_sep_result<char> thousands_sep_impl<char>(locale_ref);
template char decimal_point_impl<char>(locale_ref);
#if FMT_VERSION / 10000 == 10
template void vformat_to(buffer<char>&, string_view, vformat_args<>::type, locale_ref);
#endif

}  // namespace fmt::detail
#endif
