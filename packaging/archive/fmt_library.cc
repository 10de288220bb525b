// Compiles the part of {fmt} that its shared library has, because Debian has no static one.
#include <fmt/format-inl.h>

#include <locale>

#if FMT_VERSION / 10000 == 9  // Debian 12's; the list differs in other versions.
namespace fmt::detail {

template dragonbox::decimal_fp<double> dragonbox::to_decimal(double) noexcept;
template dragonbox::decimal_fp<float> dragonbox::to_decimal(float) noexcept;
template std::locale locale_ref::get<std::locale>() const;
template thousands_sep_result<char> thousands_sep_impl<char>(locale_ref);
template char decimal_point_impl<char>(locale_ref);

}  // namespace fmt::detail
#endif
