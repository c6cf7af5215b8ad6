// Prints the page of an incident with very many events, whose texts all try to run a script.
#include <iostream>

#include "incident/account.hpp"

int main() {
    using namespace quorate;
    const std::string text =
        "</script><!--<script>document.title='run'</script><img src=x onerror=alert(1)>\"\\\xff";
    std::vector<incident::Account> accounts{incident::Account(Ordinal{0})};
    const Decision decision{{{RuleId::P01, Machine::process, Verdict::taken, 0, 1, {}, text}},
                            {{CommandId{1}, {}, SetAsideData{text}}}};
    for (std::uint32_t i = 1; i <= 12'000; ++i) {
        const Event event{EventSeq{i}, Instant{} + seconds(i),
                          CommandEnded{CommandId{1}, Refused{Refusal::disk, text}, {}}};
        accounts[0].add(event, decision, event.at);
    }
    incident::Incident hostile = incident::incident_of(accounts);
    hostile.name = text;
    hostile.notes = {text};
    std::cout << incident::page_of(hostile);
}
