#include "adapters/questions/line.hpp"

#include "adapters/json/field.hpp"
#include "adapters/json/reader.hpp"
#include "adapters/json/text.hpp"
#include "adapters/questions/json_fields.hpp"

namespace quorate::questions {
namespace {

using Json = nlohmann::json;

// A reply without a failure that can be read says nothing about what has happened.
Failure failure_in(const Json& reply) {
    Failure failure{FailureKind::unknown,
                    text_field(reply, "/failure/what", "its reply cannot be read"),
                    text_field(reply, "/failure/where")};
    JsonCodec<FailureKind>::read(field(reply, "/failure/kind"), failure.kind);
    JsonCodec<FailureCause>::read(field(reply, "/failure/cause"), failure.cause);
    return failure;
}

// `empty`: the JSON of an answer with its defaults. The codec would take a value of another type
// for that answer, and so for "there is nothing".
Result<Json> exchange(Line& line, const char* name, Json arguments, Span work, const Json& empty) {
    const std::string request =
        json_line({{"question", name}, {"arguments", std::move(arguments)}});
    if (request.size() > request_size_max)
        return failure_of(FailureCause::too_large, "the question is too large; ask for less");
    Json reply = parse_json(QUORATE_TRY(line.call(request, work)), reply_size_max);
    const auto answer = reply.find("answer");
    if (answer == reply.end() || (!empty.is_null() && answer->type() != empty.type()))
        return std::unexpected(failure_in(reply));
    return Result<Json>(std::in_place, std::move(*answer));
}

}  // namespace

template <class Asked>
Result<typename Asked::Answer> ask(Line& line, const Asked& question) {
    using Answer = typename Asked::Answer;
    const auto answer =
        exchange(line, Asked::name, encoded(question), Asked::work, encoded(Answer{}));
    if (!answer) return std::unexpected(answer.error());
    return decoded<Answer>(*answer);
}

template Result<EtcdLog::Answer> ask(Line&, const EtcdLog&);
template Result<FindProbe::Answer> ask(Line&, const FindProbe&);
template Result<Decisions::Answer> ask(Line&, const Decisions&);
template Result<Journal::Answer> ask(Line&, const Journal&);
template Result<JournalRecords::Answer> ask(Line&, const JournalRecords&);
template Result<SetAside::Answer> ask(Line&, const SetAside&);
template Result<PurgeSetAside::Answer> ask(Line&, const PurgeSetAside&);
template Result<AcceptLoss::Answer> ask(Line&, const AcceptLoss&);
template Result<Survey::Answer> ask(Line&, const Survey&);
template Result<Salvaged::Answer> ask(Line&, const Salvaged&);
template Result<SalvagedBytes::Answer> ask(Line&, const SalvagedBytes&);
template Result<Certificates::Answer> ask(Line&, const Certificates&);
template Result<RenewCertificates::Answer> ask(Line&, const RenewCertificates&);
template Result<Replay::Answer> ask(Line&, const Replay&);
template Result<RenewedClients::Answer> ask(Line&, const RenewedClients&);
template Result<UsersVersion::Answer> ask(Line&, const UsersVersion&);
template Result<Status::Answer> ask(Line&, const Status&);
template Result<Serving::Answer> ask(Line&, const Serving&);
template Result<Request::Answer> ask(Line&, const Request&);
template Result<Cancel::Answer> ask(Line&, const Cancel&);
template Result<RecoveryPlan::Answer> ask(Line&, const RecoveryPlan&);
template Result<Approve::Answer> ask(Line&, const Approve&);
template Result<AllowRepair::Answer> ask(Line&, const AllowRepair&);
template Result<RequestMaintenance::Answer> ask(Line&, const RequestMaintenance&);
template Result<DecisionsAfter::Answer> ask(Line&, const DecisionsAfter&);

std::string reply_with(const Failure& failure) {
    return json_line({{"failure",
                       {{"kind", encoded(failure.kind)},
                        {"cause", encoded(failure.cause)},
                        {"what", failure.what},
                        {"where", failure.where}}}});
}

Failure failure_in_reply(const std::string& reply) {
    return failure_in(parse_json(reply, reply_size_max));
}

Failure reply_is_too_large() {
    return {
        FailureKind::refused,
        "the answer has more than " + std::to_string(reply_size_max >> 20) + " MiB; ask for less",
        "", FailureCause::too_large};
}

}  // namespace quorate::questions
